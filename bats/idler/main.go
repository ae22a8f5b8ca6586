// Command idler is an idle process for tests to match. It accepts any arguments, and its command
// name is that of its file. With the name "stubborn" it ignores SIGTERM, and with WORK in its
// environment it uses a twentieth of a processor.
package main

import (
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

func main() {
	if os.Getenv("WORK") != "" {
		go work()
	}
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM)
	<-end
	for filepath.Base(os.Args[0]) == "stubborn" {
		<-end
	}
}

func work() {
	for range time.Tick(100 * time.Millisecond) {
		for began := time.Now(); time.Since(began) < 5*time.Millisecond; {
			continue
		}
	}
}
