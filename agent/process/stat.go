package process

import (
	"bytes"
	"fmt"
	"strconv"
)

// stat has the fields of /proc/PID/stat that the agent needs.
type stat struct {
	// state is 'Z' once the main thread has ended.
	state        byte
	parent       int
	kernelThread bool
	// forked is true until the process calls exec.
	forked bool
	// exiting is true once the thread has begun to exit.
	exiting   bool
	threads   int
	startTime uint64
}

// ended reports whether all threads have ended.
func (s stat) ended() bool { return s.state == 'X' || s.state == 'Z' && s.threads <= 1 }

// PF_KTHREAD, PF_FORKNOEXEC and PF_EXITING of linux/sched.h.
const (
	kernelThreadFlag = 0x00200000
	forkedFlag       = 0x00000040
	exitingFlag      = 0x00000004
)

// Positions of fields after the command name. The name may contain anything, including spaces and
// parentheses.
const (
	stateField     = 0
	parentField    = 1
	flagsField     = 6
	threadsField   = 17
	startTimeField = 19
)

// parseStat parses /proc/PID/stat, as described in proc_pid_stat(5).
func parseStat(line []byte) (stat, error) {
	fields := bytes.Fields(line[bytes.LastIndexByte(line, ')')+1:])
	if len(fields) <= startTimeField {
		return stat{}, fmt.Errorf("%d fields after the name, want more than %d", len(fields), startTimeField)
	}
	var numbers [startTimeField + 1]uint64
	for _, i := range []int{parentField, flagsField, threadsField, startTimeField} {
		var err error
		if numbers[i], err = strconv.ParseUint(string(fields[i]), 10, 64); err != nil {
			return stat{}, fmt.Errorf("field %d after the name: %w", i+1, err)
		}
	}
	return stat{
		state: fields[stateField][0], parent: int(numbers[parentField]), kernelThread: numbers[flagsField]&kernelThreadFlag != 0,
		forked: numbers[flagsField]&forkedFlag != 0, exiting: numbers[flagsField]&exitingFlag != 0,
		threads: int(numbers[threadsField]), startTime: numbers[startTimeField],
	}, nil
}
