package process

import "github.com/prometheus/procfs"

// stat is /proc/PID/stat of a process or thread.
type stat procfs.ProcStat

// PF_KTHREAD, PF_FORKNOEXEC and PF_EXITING of linux/sched.h.
const (
	kernelThreadFlag = 0x00200000
	forkedFlag       = 0x00000040
	exitingFlag      = 0x00000004
)

func (s stat) kernelThread() bool { return s.Flags&kernelThreadFlag != 0 }

// forked is true until the process calls exec.
func (s stat) forked() bool { return s.Flags&forkedFlag != 0 }

// exiting is true once the thread has begun to exit.
func (s stat) exiting() bool { return s.Flags&exitingFlag != 0 }

func (s stat) mainThreadEnded() bool { return s.State == "Z" }

// ended reports whether all threads have ended.
func (s stat) ended() bool {
	zombie := s.mainThreadEnded() && s.NumThreads <= 1
	return zombie || s.State == "X"
}
