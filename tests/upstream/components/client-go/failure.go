package main

import (
	"fmt"
	"path/filepath"
	"runtime"
)

// failure ends a check; run takes it. Only to be raised on the check's own goroutine.
type failure string

func (f failure) Error() string { return string(f) }

// fail names the line that called its caller.
func fail(format string, arguments ...any) {
	_, file, line, _ := runtime.Caller(2)
	panic(failure(fmt.Sprintf("%s:%d: ", filepath.Base(file), line) + fmt.Sprintf(format, arguments...)))
}

func must[T any](value T, err error) T {
	if err != nil {
		fail("%v", err)
	}
	return value
}

func done(err error) {
	if err != nil {
		fail("%v", err)
	}
}

func expect(ok bool, format string, arguments ...any) {
	if !ok {
		fail(format, arguments...)
	}
}
