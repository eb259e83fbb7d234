package command

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
	"kith.example/loadtest/scenarios"
)

// planOf returns a scenario's plan without running it.
func planOf(scenario string, flags ...string) (plan loadtest.Plan, err error) {
	err = scenarioArgs{scenario, flags}.run(func(_ context.Context, _ io.Writer, p loadtest.Plan, _ planRun) (*loadtest.Report, error) {
		plan = p
		return nil, nil
	})
	return plan, err
}

func scenarioFile(t *testing.T, text string) string {
	file := filepath.Join(t.TempDir(), "mine.toml")
	must(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

// wantObjectiveFigures checks that r has every metric in the built-in scenario's SLO, with a matching unit.
func wantObjectiveFigures(t *testing.T, scenario string, r *loadtest.Report) {
	t.Helper()
	plan, err := planOf(scenario)
	must(t, err)
	if err := plan.Objective.Check(r.Figures()); exit.Of(err) == exit.Usage {
		t.Errorf("scenario %s: %v", scenario, err)
	}
}

func TestLoadRun_BuiltInScenariosHaveObjectives(t *testing.T) {
	t.Parallel()
	if got, want := strings.Join(scenarios.Names(), " "), "assistant churn connect day direct files group idle marketplace nearby storm tribe"; got != want {
		t.Errorf("the scenarios are %s, want %s", got, want)
	}
	for _, name := range scenarios.Names() {
		if plan, err := planOf(name, "--spawn"); err != nil || plan.Kind == "" || plan.Objective == nil {
			t.Errorf("%s: %v with the objective %q, %v", name, plan, plan.Objective, err)
		}
	}
}

func TestLoadRun_FlagsOverrideScenario(t *testing.T) {
	t.Parallel()
	file := scenarioFile(t, "load = 'day'\nusers = 10\nsize = 64\nreads = 0.5\naway = '3s'\nslo = 'lost=0'")
	p, err := planOf(file, "--size", "99", "--slo=p99<1s")
	if err != nil || p.Users != 10 || p.Size != 99 || p.Reads != 0.5 || p.Away != 3*time.Second || p.Rate != 500 || p.Objective.String() != "p99<1s" {
		t.Errorf("%v with the objective %v, %v", p, p.Objective, err)
	}
}

func TestLoadRun_RejectsInvalidScenario(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		text string
		code exit.Code
		says string
	}{
		{"load = 'direct'\npeople = 4", exit.Usage, `unknown key "people"; the direct test accepts `},
		{"load = 'direct'\nusers = 'many'", exit.Usage, `users cannot be "many"`},
		{"load = 'direct'\nduration = 10", exit.Usage, `duration cannot be "10"`},
		{"load = 'direct'\n\nduration = 10s", exit.Usage, "line 3"},
		{"load = 'direct'\ninflight = 0", exit.Usage, "inflight is 0"},
		{"load = 'direct'\nslo = 'fast'", exit.Usage, "invalid threshold"},
		{"load = 'direct'\n[people]\nusers = 2", exit.Usage, "tables and lists are not supported"},
		{"load = 'direct'\njson = 'report'", exit.Usage, "json belongs on the command line"},
		{"load = 'direct'\naddr = 'example.org:80'", exit.Usage, "addr belongs on the command line"},
		{"load = 'day'\nchat-sizes = '2:60%, 3:30%'", exit.Usage, `chat-sizes cannot be "2:60%, 3:30%": the shares add up to 90% instead of 100%. Members per chat`},
		{"load = 'day'\nchat-sizes = [2, 3]", exit.Usage, "chat-sizes must be a number, string or boolean"},
		{"load = 'day'\nbackend-messages = 15", exit.Usage, "backend-messages is 15; it must be from 0 to 1"},
		{"load = 'day'\nedits = nan", exit.Usage, "edits is NaN; it must be from 0 to 1"},
		{"load = 'day'\nsigning-key = 'my.pem'", exit.Usage, "signing-key belongs on the command line"},
		{"load = 'run'", exit.Usage, `unknown load test "run"`},
		{"load = 'storm'\nrate = 0", exit.Usage, "no closed loop"},
		{"", exit.Usage, "load is required"},
		{"load = 'direct'\nusers = 100000000", exit.Machine, "descriptors"},
		{"load = 'storm'\nusers = 100000000", exit.Machine, "descriptors"},
	} {
		err := scenarioArgs{scenarioFile(t, c.text), []string{"--spawn"}}.run(nil)
		if err == nil || exitCode(err) != c.code || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%q: %v, want the code %d and %q", c.text, err, c.code, c.says)
		}
	}
	if _, err := planOf("drect"); err == nil || !strings.Contains(err.Error(), "day, direct") {
		t.Errorf("err = %v, want the names of the scenarios", err)
	}
}

func TestLoadCapacity_FindsHighestSustainedRate(t *testing.T) {
	t.Parallel()
	plan, err := planOf("direct")
	must(t, err)
	for limit, warnings := range map[exit.Code]int{exit.Held: 0, exit.Missed: 0, exit.Process: 1, exit.Server: -1, exit.Wrong: -1} {
		r, err := findCapacity(t.Context(), io.Discard, plan, func(_ context.Context, p loadtest.Plan) (*loadtest.Report, error) {
			taken := min(float64(p.Rate), 12_000*sustained-1)
			r := &loadtest.Report{Rate: &taken, More: result.Figures{result.Count("tried", "", p.Rate)}}
			if p.Rate > 12_000 && limit != exit.Held {
				return r, exit.Errorf(limit, "too much")
			}
			return r, nil
		})
		if warnings < 0 {
			if r != nil || exit.Of(err) != limit {
				t.Errorf("after the code %d: %+v, %v; want that code and no report", limit, r, err)
			}
			continue
		}
		must(t, err)
		found, _ := r.Figures().Find("capacity")
		tried, _ := r.Figures().Find("tried")
		if found.Value > 12_000 || found.Value < 11_400 || tried.Value != found.Value || len(r.Warnings) != warnings {
			t.Errorf("capacity = %v with the report of %v and the warnings %q, want nearly 12000 and %d", found.Value, tried.Value, r.Warnings, warnings)
		}
	}
	if err := (&LoadCapacityCmd{scenarioArgs{Scenario: "idle"}}).Run(); !strings.Contains(fmt.Sprint(err), "no open loop") {
		t.Errorf("the capacity of an idle load: %v", err)
	}
}

func TestLoadCapacity_NamesBottleneckAtFailingRate(t *testing.T) {
	t.Parallel()
	sampled := map[int]string{800: "nothing", 840: "disk fsyncs"}
	for failing, want := range map[int]string{840: "at 840 messages per second, disk fsyncs", 820: "at 800 messages per second, nothing"} {
		if got := bottleneckFrom(sampled, failing, 800); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
