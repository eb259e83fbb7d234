package main

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/bench/peers/compare"
	"kith.example/loadtest/exit"
)

func TestCompare_RunsWithoutPeers(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	kith, err := filepath.Abs("../../bin/kith")
	if _, missing := os.Stat(kith); err != nil || missing != nil {
		t.Fatalf("%v %v; run make build first", err, missing)
	}
	t.Setenv("PATH", t.TempDir())
	name := filepath.Join(t.TempDir(), "result")
	out := &bytes.Buffer{}
	args := strings.Fields("--rounds 1 --loads mix,steady,direct-8,group,idle --warmup 0s --pause 0s --users 4 --members 4 --senders 2 --connections 6" +
		" --mix-users 10 --mix-rate 100 --mix-warmup 0s")
	// A busy machine may deliver nothing in a short round.
	for _, duration := range []string{"300ms", "3s", "30s"} {
		out.Reset()
		err = run(t.Context(), append(args, "--duration", duration, "--mix-duration", duration, "--kith", kith, "--out", name), out, io.Discard)
		if !strings.Contains(out.String(), "server stalled") {
			break
		}
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var c compare.Comparison
	if err := json.Unmarshal(read(t, name+".json"), &c); err != nil {
		t.Fatal(err)
	}
	if len(c.Entries) != 3 || len(c.Entries[0].Outcomes) != 5 || len(c.Entries[1].Outcomes) != 4 || len(c.Entries[2].Outcomes) != 2 {
		t.Fatalf("the comparison is\n%s\nwant Kith with all loads, the floor with four, and the bare echo with two", out)
	}
	for _, e := range c.Entries {
		for load, o := range e.Outcomes {
			if len(o.Medians) == 0 {
				t.Errorf("%s has no figures for %s: %s", e.Name, load, o.Failed)
			}
		}
	}
	for file, want := range map[string]string{".md": "- mosquitto was skipped: mosquitto is not in PATH.", ".svg": "bare echo", "-mix.svg": "Kith"} {
		if got := read(t, name+file); !bytes.Contains(got, []byte(want)) {
			t.Errorf("%s =\n%s\nwant %q in it", file, got, want)
		}
	}
}

func TestCompare_KithDelegatesToSiblingProgram(t *testing.T) {
	dir := t.TempDir()
	kith := filepath.Join(dir, "kith")
	if err := os.WriteFile(kith, read(t, "../../bin/kith"), 0o700); err != nil {
		t.Fatal(err)
	}
	expect := func(code exit.Code, text string) {
		t.Helper()
		cmd := exec.Command(kith, "load", "compare", "--rounds", "1", "--help")
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != int(code) || !strings.Contains(string(out), text) {
			t.Errorf("kith load compare = %q, %v, want %q and exit code %d", out, err, text, code)
		}
	}
	t.Setenv("PATH", "") // Hide any installed kith-load.
	expect(exit.Machine, "make build")
	if err := os.WriteFile(kith+"-load", read(t, "../../bin/kith-load"), 0o700); err != nil {
		t.Fatal(err)
	}
	expect(exit.Machine, "make compare")
	if err := os.WriteFile(kith+"-compare", []byte("#!/bin/sh\necho \"$@\"; exit 8"), 0o700); err != nil {
		t.Fatal(err)
	}
	expect(exit.Server, "/kith --rounds 1 --help")
}

func read(t *testing.T, file string) []byte {
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestCompare_RejectsBadFlagsBeforeStarting(t *testing.T) {
	for args, want := range map[string]exit.Code{
		"--servers kith,nuts": exit.Usage, "--loads direct": exit.Usage, "--users 3": exit.Usage, "--rounds 0": exit.Usage,
		"--mix-users 4": exit.Usage, "--mix-rate 0": exit.Usage, "--mix-duration 0s": exit.Usage,
		"--servers kith --kith /no/such/program": exit.Usage, "--connections 10000000": exit.Machine, "--out /no/such/folder/x": exit.Result,
	} {
		var out bytes.Buffer
		if err := run(t.Context(), strings.Fields(args), &out, io.Discard); exit.Of(err) != want || out.Len() > 0 {
			t.Errorf("%s: exit code %d (%v) and output %q, want %d and none", args, exit.Of(err), err, &out, want)
		}
	}
}
