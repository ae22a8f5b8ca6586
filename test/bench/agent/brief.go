package main

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"github.com/stretchr/testify/assert"
)

// briefLife is how long each process runs, which is long enough to read it.
const briefLife = 20 * time.Millisecond

// briefProgram creates a program that sleeps for briefLife, and returns its command line. It is as
// small as possible: two processors cannot start a thousand ordinary programs per second, because
// of the loader, the C library and page faults.
func (b bench) briefProgram() []string {
	if runtime.GOARCH != "amd64" {
		return []string{"/bin/sleep", "0.02"}
	}
	path := filepath.Join(b.TempDir(), "brief")
	b.OK(os.WriteFile(path, image(), 0o700))
	return []string{path}
}

// image is the code of nanosleep(2) and exit(2), followed by the time to sleep.
func image() []byte {
	code := []byte{
		0xb8, 35, 0, 0, 0, // mov eax, SYS_nanosleep
		0x48, 0x8d, 0x3d, 13, 0, 0, 0, // lea rdi, [rip+13]: what comes after the code
		0x31, 0xf6, // xor esi, esi
		0x0f, 0x05, // syscall
		0xb8, 60, 0, 0, 0, // mov eax, SYS_exit
		0x31, 0xff, // xor edi, edi
		0x0f, 0x05, // syscall
	}
	const at, headers = 0x400000, 64 + 56
	size := uint64(headers + len(code) + 16)
	var b bytes.Buffer
	for _, part := range []any{
		elf.Header64{
			Ident: [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
			Type:  uint16(elf.ET_EXEC), Machine: uint16(elf.EM_X86_64), Version: uint32(elf.EV_CURRENT),
			Entry: at + headers, Phoff: 64, Ehsize: 64, Phentsize: 56, Phnum: 1,
		},
		elf.Prog64{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Vaddr: at, Filesz: size, Memsz: size, Align: 0x1000},
		code,
		[2]int64{0, briefLife.Nanoseconds()},
	} {
		_ = binary.Write(&b, binary.LittleEndian, part) // writing to a buffer cannot fail
	}
	return b.Bytes()
}

// startBrief starts n brief programs from a process of its own, and returns their number per second.
func (b bench) startBrief(n int) float64 {
	cmd := exec.CommandContext(b.Ctx, os.Args[0], append([]string{"-pacer", strconv.Itoa(n)}, b.briefProgram()...)...)
	began := time.Now()
	out, err := cmd.CombinedOutput()
	assert.NoError(b, err, "%s", out) //nolint:testifylint // any goroutine may call startBrief
	return float64(n) / time.Since(began).Seconds()
}

// pace starts n processes at execsPerSecond, if the machine is fast enough. It does not use
// os/exec, whose overhead is larger than the cost of the start.
func (b bench) pace(n int, command []string) {
	signal.Ignore(syscall.SIGCHLD) // the kernel reaps the children
	defer time.Sleep(2 * briefLife)
	began := time.Now()
	for i := range n {
		time.Sleep(time.Until(began.Add(time.Duration(i) * time.Second / execsPerSecond)))
		_, err := syscall.ForkExec(command[0], command, &syscall.ProcAttr{})
		b.OK(err)
	}
}
