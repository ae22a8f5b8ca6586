// Package process reads processes from /proc: a single one after an exec, or all of them in a
// sweep.
//
// Reading the arguments of a process blocks in the kernel while something else holds its memory
// map. So each Reader has a worker goroutine for that. If a read takes too long, the worker is
// abandoned together with its thread, and the process is skipped until the read returns.
//
// github.com/prometheus/procfs reads everything except comm and cmdline; see file_linux.go.
package process
