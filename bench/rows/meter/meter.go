// Package meter runs the rows of bench/costs, and prints what each has cost the servers as a line
// of JSON.
package meter

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	workers      = 4
	eventTimeout = time.Minute
	// Background work is looked at in these intervals, and for ten seconds at most.
	lookInterval = 100 * time.Millisecond
	maxLooks     = 100
)

var (
	// Events counts the watch events that have arrived.
	Events atomic.Int64
	// The servers are idle once they use less CPU time than this between two looks.
	idle time.Duration
)

// An Operation is called with the numbers from 0 up, by several workers at once.
type Operation func(i int) error

type result struct {
	Name         string  `json:"name"`
	Microseconds float64 `json:"microseconds"`
	Megabytes    int     `json:"megabytes"`
	Error        string  `json:"error"`
}

// Main parses the command line, calls connect, and then runs the groups that the arguments name.
func Main(idleLimit time.Duration, connect func(), groups map[string]func()) {
	flag.Parse()
	log.SetFlags(0)
	idle = idleLimit
	connect()
	for _, name := range flag.Args() {
		if groups[name] == nil {
			log.Fatalf("unknown group: %s", name)
		}
		groups[name]()
	}
}

// Row reports the cost of one of n operations, with the background work that they cause.
func Row(name string, n int, operation Operation) {
	RowWithEvents(name, n, 0, operation)
}

// RowWithEvents is a Row that lasts until that many watch events have arrived.
func RowWithEvents(name string, n, events int, operation Operation) {
	defer profile(name)()
	before, _ := usage()
	err := run(n, events, operation)
	after, peak := settle()
	row := result{name, float64(after-before) / float64(time.Microsecond) / float64(n), peak, ""}
	if err != nil {
		row.Error = fmt.Sprintf("%.400s", err)
	}
	Check(json.NewEncoder(os.Stdout).Encode(row))
}

// Prepare runs n operations that later rows need, and keeps their cost out of those rows.
func Prepare(n int, operation Operation) {
	Check(run(n, 0, operation))
	Settle()
}

// Settle waits until the servers are idle.
func Settle() {
	settle()
}

// run returns the first error.
func run(n, events int, operation Operation) error {
	goal := Events.Load() + int64(events)
	var next atomic.Int64
	var group sync.WaitGroup
	var once sync.Once
	var failure error
	for range workers {
		group.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				if err := operation(i); err != nil {
					once.Do(func() { failure = err })
				}
			}
		})
	}
	group.Wait()
	end := time.Now().Add(eventTimeout)
	for failure == nil && Events.Load() < goal {
		if time.Now().After(end) {
			return errors.New("watch events are missing")
		}
		time.Sleep(10 * time.Millisecond)
	}
	return failure
}

// settle returns the usage at the moment when the servers became idle.
func settle() (cpu time.Duration, peak int) {
	cpu, peak = usage()
	for range maxLooks {
		time.Sleep(lookInterval)
		now, megabytes := usage()
		if now-cpu < idle {
			break
		}
		cpu, peak = now, max(peak, megabytes)
	}
	return cpu, peak
}

// Check ends the program after an error, since the remaining rows would measure something else.
func Check(err error) {
	if err != nil {
		log.Fatalf("%.400s", err)
	}
}

// Must returns the value, or ends the program as Check does.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}

// Err drops a call's value.
func Err[T any](_ T, err error) error {
	return err
}
