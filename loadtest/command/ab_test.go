package command

import (
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
)

// fakeGenerator passes the barrier, and then copies its server, which is a result file, to the value of --json.
var fakeGenerator = []string{"sh", "-c", `echo >&3 && read line <&3 && cp "$KITH_LOAD_SERVER" "$2"`, "sh"}

func TestLoadAB_ReportsRatioAndControl(t *testing.T) {
	t.Parallel()
	server := func(cpu float64) string {
		file := filepath.Join(t.TempDir(), "kith")
		report := &loadtest.Report{CPUPerMessage: &cpu, Parameters: loadtest.Parameters{Load: "day"}}
		must(t, writeResult(file, report.WriteJSON))
		return file
	}
	c := &LoadABCmd{Runs: 4, Before: server(200), After: server(150)}
	ab, err := c.compare(t.Context(), fakeGenerator, io.Discard)
	must(t, err)
	var table strings.Builder
	must(t, ab.WriteTable(&table, false))
	const want = "cpu_per_message 200 µs 150 µs 0.750 0.750–0.750 1.000–1.000 better"
	if !strings.Contains(strings.Join(strings.Fields(table.String()), " "), want) {
		t.Errorf("the table is\n%s\nwant %q in it", &table, want)
	}
	if _, err := c.compare(t.Context(), []string{"sh", "-c", "exit 8", "sh"}, io.Discard); exit.Of(err) != exit.Server {
		t.Errorf("err = %v, want the load generator's exit code", err)
	}
}

func TestLoadAB_BarrierWaitsForOtherGenerator(t *testing.T) {
	t.Parallel()
	ours, theirs := net.Pipe()
	waited := make(chan error, 1)
	go func() { waited <- (&loadtest.Barrier{Conn: ours}).Wait(t.Context()) }()
	_, err := theirs.Read(make([]byte, 1))
	must(t, err)
	must(t, theirs.Close())
	if err := <-waited; exit.Of(err) != exit.Process {
		t.Errorf("Wait = %v, want an error because the other generator never arrived", err)
	}
}

func TestLoadAB_ChecksWorkload(t *testing.T) {
	t.Parallel()
	for workload, want := range map[string]string{
		"day --rate 5":      "day --rate 5 --no-progress --spawn",
		"push":              "push --no-progress",
		"nearby":            "",
		"day --rat 5":       "",
		"day --profile=cpu": "",
	} {
		args, err := (&LoadABCmd{Runs: 1, Workload: strings.Fields(workload)}).workloadArgs()
		if got := strings.Join(args, " "); got != want || (exit.Of(err) == exit.Usage) != (want == "") {
			t.Errorf("%s: got %q, %v; want %q", workload, got, err, want)
		}
	}
}
