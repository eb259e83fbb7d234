package main

import (
	"strings"
	"testing"
)

const events = `
{"Action":"output","Package":"a","Test":"TestPasses","Output":"noise\n"}
{"Action":"pass","Package":"a","Test":"TestPasses","Elapsed":2}
{"Action":"skip","Package":"a","Test":"TestPartly/s3"}
{"Action":"pass","Package":"a","Test":"TestPartly"}
{"Action":"output","Package":"b","Test":"TestCalendar","Output":"x_test.go:1: missing program: khal\n"}
{"Action":"skip","Package":"b","Test":"TestCalendar"}
{"Action":"output","Package":"c","Test":"TestHangs","Output":"panic: test timed out\n"}
{"Action":"fail","Package":"c","Elapsed":60}
`

func TestRun(t *testing.T) {
	for command, want := range map[string]string{
		"progress": "panic: test timed out\n",
		"skipped":  "-run ^(TestCalendar|TestPartly)$ a b\n",
		"summary":  "FAILED c TestHangs\nSKIPPED b TestCalendar (missing program: khal)\nGo tests: 2 passed, 1 failed, 1 skipped\n",
	} {
		var out strings.Builder
		err := run(command, strings.NewReader(events), &out)
		if got := out.String(); err != nil || !strings.Contains(got, want) || strings.Contains(got, "noise") {
			t.Errorf("%s printed %q (%v), want %q", command, got, err, want)
		}
	}
}
