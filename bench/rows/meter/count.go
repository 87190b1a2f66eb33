package meter

import (
	"bytes"
	"io"
	"math"
)

// CountEvents adds each marker in a stream to Events, until the stream ends.
func CountEvents(stream io.Reader, marker string) {
	_ = scan(stream, marker, math.MaxInt, func(found int) { Events.Add(int64(found)) })
}

// ReadUntil reads a stream until the marker has come that many times.
func ReadUntil(stream io.Reader, marker string, times int) error {
	return scan(stream, marker, times, func(int) {})
}

func scan(stream io.Reader, marker string, wanted int, report func(int)) error {
	buffer := make([]byte, 1<<16)
	kept := 0 // A marker may be split between two reads.
	for {
		n, err := stream.Read(buffer[kept:])
		text := buffer[:kept+n]
		found := bytes.Count(text, []byte(marker))
		report(found)
		if wanted -= found; wanted <= 0 {
			return nil
		}
		if err != nil {
			return err
		}
		kept = copy(buffer, text[max(0, len(text)-len(marker)+1):])
	}
}
