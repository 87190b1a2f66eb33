// Does with today's client-go what a controller's author does first, against a server of the Kubernetes API, and says of
// each whether it went well. Each check has a namespace of its own.
//
//	client-go --server URL [--format json|protobuf] [CHECK...]
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	"k8s.io/klog/v2"
)

const limitOfOne = 90 * time.Second

type check struct {
	name string
	run  func(context.Context, *cluster)
}

var checks = []check{
	{"typed", typedObjects},
	{"status", statuses},
	{"patches", patches},
	{"refusals", refusals},
	{"collections", collections},
	{"pages", pages},
	{"watch", watches},
	{"informers", informersOfFactory},
	{"metadata", metadataOnly},
	{"dynamic", dynamicObjects},
	{"discovery", discoveryAndMapper},
	{"election", election},
	{"events", recordedEvents},
	{"apply", typedApply},
	{"conflicts", conflicts},
	{"scale", scales},
	{"lifetimes", lifetimes},
	{"custom", customResources},
	{"controller", smallController},
}

func main() {
	server := flag.String("server", "", "URL of the API")
	format := flag.String("format", "json", "what typed clients speak: json or protobuf")
	flag.Parse()
	klog.SetOutput(os.Stderr)
	failed := 0
	for _, one := range checks {
		if flag.NArg() > 0 && !slices.Contains(flag.Args(), one.name) {
			continue
		}
		start := time.Now()
		result := "ok"
		if err := run(connect(*server, *format), one); err != nil {
			result = "FAILED: " + err.Error()
			failed++
		}
		fmt.Printf("%-12s %6.2f s  %s\n", one.name, time.Since(start).Seconds(), result)
	}
	if failed > 0 {
		os.Exit(1)
	}
}

func run(c *cluster, one check) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), limitOfOne)
	defer cancel()
	defer func() {
		if found, ok := recover().(failure); ok {
			err = found
		}
	}()
	c.makeNamespace(ctx, one.name)
	defer c.dropNamespace()
	one.run(ctx, c)
	return nil
}
