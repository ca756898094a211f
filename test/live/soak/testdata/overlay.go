// The soak test adds this file to the kraftside binary with go build -overlay. It lowers the history limits, which are
// not settings, and writes a heap profile to the working directory on SIGUSR1.

package main

import (
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/pprof"
	"syscall"

	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/rebalance"
)

func init() {
	rebalance.DefaultLimits.Rebalances = 1000 // maxRebalances in history_test.go
	history.DefaultLimits.Entries = 300
	history.DefaultPast = history.PastOptions{Images: 128, Touches: 2048}

	requests := make(chan os.Signal, 1)
	signal.Notify(requests, syscall.SIGUSR1)
	go func() {
		for n := 1; ; n++ {
			<-requests
			runtime.GC()
			f, err := os.Create(fmt.Sprintf("heap-%d.prof", n))
			if err == nil {
				err = pprof.WriteHeapProfile(f)
				f.Close()
			}
			if err != nil {
				fmt.Fprintln(os.Stderr, "write a heap profile:", err)
			}
		}
	}()
}
