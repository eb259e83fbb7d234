// Testreport reads the output of go test -json (see go doc test2json) from standard input.
//
//	testreport progress   prints a line per package, and the output of failed tests
//	testreport skipped    prints the go test arguments that select the skipped tests
//	testreport summary    prints counts, the slowest tests, failures, and tests that lacked a program
package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// slowestShown is the number of slow tests listed in the summary.
const slowestShown = 20

// missingProgram matches the skip message of a test whose external program is not installed.
var missingProgram = regexp.MustCompile(`missing program: \S+`)

// event is one line of go test -json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64 // seconds
}

// result is the outcome of a top-level test, including its subtests.
type result struct {
	pkg, name string
	action    string // pass, fail or skip
	seconds   float64
	skipped   bool // the test or one of its subtests was skipped
	output    []byte
}

func main() {
	log.SetFlags(0)
	if err := run(strings.Join(os.Args[1:], " "), os.Stdin, os.Stdout); err != nil {
		log.Fatal("testreport: ", err)
	}
}

func run(command string, in io.Reader, out io.Writer) (err error) {
	var results []*result
	switch command {
	case "progress":
		_, err = read(in, out)
	case "skipped":
		results, err = read(in, io.Discard)
		printSkipped(out, results)
	case "summary":
		results, err = read(in, io.Discard)
		printSummary(out, results)
	default:
		err = fmt.Errorf("unknown command %q; use progress, skipped or summary", command)
	}
	return err
}

// read returns the results of all tests, and writes failures and package results to progress.
func read(in io.Reader, progress io.Writer) (results []*result, err error) {
	running := map[[2]string]*result{} // by package and name
	finish := func(r *result, e event) {
		r.action = e.Action
		r.seconds = e.Elapsed
		results = append(results, r)
		delete(running, [2]string{r.pkg, r.name})
		if r.action == "fail" {
			fmt.Fprintf(progress, "%s", r.output)
		}
	}
	for events := json.NewDecoder(in); events.More(); {
		var e event
		if err := events.Decode(&e); err != nil {
			return nil, err
		}
		if e.Test == "" {
			if e.Output != "PASS\n" && !strings.HasSuffix(e.Output, "[no test files]\n") {
				fmt.Fprint(progress, e.Output)
			}
			for _, r := range running { // A panic or a timeout leaves tests unfinished.
				if e.Action == "fail" && r.pkg == e.Package && len(r.output) > 0 {
					finish(r, e)
				}
			}
			continue
		}
		name, _, subtest := strings.Cut(e.Test, "/")
		key := [2]string{e.Package, name}
		r := cmp.Or(running[key], &result{pkg: e.Package, name: name})
		running[key] = r
		r.skipped = r.skipped || e.Action == "skip"
		if line := strings.TrimSpace(e.Output); !strings.HasPrefix(line, "=== ") && !strings.HasPrefix(line, "--- PASS") {
			r.output = append(r.output, e.Output...)
		}
		if !subtest && slices.Contains([]string{"pass", "fail", "skip"}, e.Action) {
			finish(r, e)
		}
	}
	return results, nil
}

func printSkipped(out io.Writer, results []*result) {
	names, packages := map[string]bool{}, map[string]bool{}
	for _, r := range results {
		if r.skipped {
			names[r.name], packages[r.pkg] = true, true
		}
	}
	if len(names) > 0 {
		fmt.Fprintf(out, "-run ^(%s)$ %s\n", strings.Join(slices.Sorted(maps.Keys(names)), "|"),
			strings.Join(slices.Sorted(maps.Keys(packages)), " "))
	}
}

func printSummary(out io.Writer, results []*result) {
	slices.SortStableFunc(results, func(a, b *result) int { return cmp.Compare(b.seconds, a.seconds) })
	fmt.Fprintln(out, "Slowest Go tests:")
	for _, r := range results[:min(len(results), slowestShown)] {
		fmt.Fprintf(out, "%6.1f s  %s %s\n", r.seconds, r.pkg, r.name)
	}
	fmt.Fprintln(out)
	counts := map[string]int{}
	for _, r := range results {
		counts[r.action]++
		if r.action == "fail" {
			fmt.Fprintln(out, "FAILED", r.pkg, r.name)
		} else if reason := missingProgram.Find(r.output); r.skipped && reason != nil {
			fmt.Fprintf(out, "SKIPPED %s %s (%s)\n", r.pkg, r.name, reason)
		}
	}
	fmt.Fprintf(out, "Go tests: %d passed, %d failed, %d skipped\n\n", counts["pass"], counts["fail"], counts["skip"])
}
