// Sends random applies and updates to a server of the Kubernetes API, and compares who owns what afterwards, the objects and
// the conflicts with what upstream's field manager makes of the same writes.
//
//	field-manager --server URL [--rounds N]
package main

import (
	"flag"
	"fmt"
	"math/rand"
	"os"
)

const (
	writesPerKind   = 300
	mostDifferences = 3 // told of one round
)

func main() {
	url := flag.String("server", "", "URL of the API")
	rounds := flag.Int("rounds", 10, "how many, each with its number as its seed")
	flag.Parse()
	for round := 1; round <= *rounds; round++ {
		seen := &tally{}
		for _, k := range kinds {
			(&trial{server: server(*url), kind: k, random: random{rand.New(rand.NewSource(int64(round)))},
				judge: newJudge(k.is), seen: seen}).run()
		}
		fmt.Printf("round %d: %d applies, %d conflicts, %d updates, %d refused by validation, %d differences\n",
			round, seen.applies, seen.conflicts, seen.updates, seen.refused, seen.differences)
		if seen.differences > 0 {
			os.Exit(1)
		}
	}
}

type tally struct{ applies, conflicts, updates, refused, differences int }

func (t *tally) differ(k kind, what string, want, got any) {
	t.differences++
	if t.differences > mostDifferences {
		return
	}
	fmt.Printf("%s: %s\n", k.is.Kind, what)
	for _, line := range difference(want, got) {
		fmt.Println("  " + line)
	}
}
