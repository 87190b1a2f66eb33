package meter

// What the kernel reports about the servers' processes.

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

var (
	pids     = flag.String("pids", "", "the servers' process IDs, comma separated")
	profiles = flag.String("profiles", "", "a directory for a perf profile of each row")
	profiled = flag.String("profiled", "", "a regular expression for the rows to profile")
)

// usage returns the servers' CPU time, and their peak memory since the last call.
func usage() (cpu time.Duration, megabytes int) {
	for _, pid := range strings.Split(*pids, ",") {
		cpu += cpuTime(Must(strconv.Atoi(pid)))
		_, peak, _ := strings.Cut(string(Must(os.ReadFile("/proc/"+pid+"/status"))), "VmHWM:")
		var kilobytes int
		if _, err := fmt.Sscan(peak, &kilobytes); err != nil {
			Check(fmt.Errorf("process %s has exited", pid))
		}
		megabytes += kilobytes / 1024
		const resetPeak = "5"
		Check(os.WriteFile("/proc/"+pid+"/clear_refs", []byte(resetPeak), 0))
	}
	return cpu, megabytes
}

// cpuTime reads a process's CPU clock (clock_getcpuclockid), which is finer than the ticks in /proc.
func cpuTime(pid int) time.Duration {
	var now syscall.Timespec
	clock := uintptr(^pid<<3 | 2)
	_, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, clock, uintptr(unsafe.Pointer(&now)), 0)
	if errno != 0 {
		Check(fmt.Errorf("the CPU time of process %d: %w", pid, errno))
	}
	return time.Duration(now.Nano())
}

// profile starts perf, if the flags ask for this row, and returns the function that stops it.
func profile(row string) func() {
	if *profiles == "" || !Must(regexp.MatchString(*profiled, row)) {
		return func() {}
	}
	perf := exec.Command("perf", "record", "--quiet", "--freq=2000", "--call-graph=dwarf,16384",
		"--output="+filepath.Join(*profiles, row), "--pid="+*pids)
	Check(perf.Start())
	time.Sleep(time.Second) // It takes a moment to attach to all threads.
	return func() {
		Check(perf.Process.Signal(os.Interrupt))
		_ = perf.Wait() // It ends with that signal.
	}
}
