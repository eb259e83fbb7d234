package compare

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"kith.example/bench/peers/servers"
	"kith.example/loadtest"
	"kith.example/loadtest/exit"
)

// scripted compares fake servers. script gives each server's cost in each round, in µs per message. A round with a cost
// of 0 loses a message.
func scripted(t *testing.T, script map[string][]float64, keys ...string) (c *Comparison, order []string) {
	return scriptedLoad(t, Sizes{Rounds: 3, Users: 2}.direct(loadtest.Plan{}, 1), script, keys...)
}

// scriptedLoad is like scripted, for any load. Each server's throughput is limited by one core.
func scriptedLoad(t *testing.T, load Load, script map[string][]float64, keys ...string) (c *Comparison, order []string) {
	var kinds []servers.Kind
	for _, key := range keys {
		kinds = append(kinds, servers.Kind{
			Key: key, Name: key,
			Version: func(context.Context) (string, error) {
				if script[key] == nil {
					return "", errors.New("it is not in PATH")
				}
				return "1.0", nil
			},
			Start: func(context.Context, servers.Options) (*servers.Handle, error) {
				order = append(order, key)
				return &servers.Handle{Server: &loadtest.Server{}, Stop: func() error { return nil }}, nil
			},
		})
	}
	load.run = func(context.Context, *loadtest.Server, loadtest.Plan) (*loadtest.Report, error) {
		key := order[len(order)-1]
		cost := script[key][0]
		report := &loadtest.Report{CPUPerMessage: &cost, E2EP50Ms: &cost, Rate: new(1e6 / cost), Schedule: &loadtest.ScheduleReport{}}
		script[key] = script[key][1:]
		if cost == 0 {
			return report, exit.Errorf(exit.Refused, "one was lost")
		}
		return report, nil
	}
	c, err := Run(t.Context(), kinds, []Load{load}, "", io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	return c, order
}

func TestRun_InterleavesServersAndReportsMedians(t *testing.T) {
	c, order := scripted(t, map[string][]float64{"a": {90, 20, 30}, "b": {1, 1, 1}, "c": {1, 1, 1}}, "a", "b", "c")
	if want := strings.Fields("a b c  b c a  c a b"); !slices.Equal(order, want) {
		t.Errorf("order = %v, want %v", order, want)
	}
	if text := c.Text(); !bytes.Contains(text, []byte("30 µs (20–90)")) {
		t.Errorf("Text =\n%s\nwant 30 µs (20–90)", text)
	}
}

func TestRun_ContinuesAfterPeerFailure(t *testing.T) {
	c, _ := scripted(t, map[string][]float64{"kith": {4444, 4444, 4444}, "lossy": {7777, 0, 7777}}, "lossy", "absent", "kith")
	for name, shown := range map[string][]byte{"Text": c.Text(), "Markdown": c.Markdown(), "SVG": c.SVG()} {
		if s := string(shown); !strings.Contains(s, "4,444 µs") || strings.Contains(s, "7,777") || !strings.Contains(s, "failed") {
			t.Errorf("%s =\n%s\nwant the figures of Kith, and for the peer only that it has failed", name, s)
		}
	}
	for _, want := range []string{"lossy failed direct-1 in round 2: one was lost", "absent was skipped: it is not in PATH."} {
		if !slices.Contains(c.notes(), want) {
			t.Errorf("notes = %q, want %q among them", c.notes(), want)
		}
	}
	if err := c.Err(); err != nil {
		t.Errorf("Err = %v, want none for the failure of a peer", err)
	}
}

func TestRun_KithFailureSetsExitCode(t *testing.T) {
	c, _ := scripted(t, map[string][]float64{"kith": {0}}, "kith")
	if got := exit.Of(c.Err()); got != exit.Refused {
		t.Errorf("exit code = %d, want %d", got, exit.Refused)
	}
}

func TestMix_ReportsFloorRatioAndLag(t *testing.T) {
	script := map[string][]float64{"kith": {250}, "slow": {800}, servers.FloorKey: {100}}
	c, _ := scriptedLoad(t, Sizes{Rounds: 1, MixRate: 2500}.mix(), script, "kith", "slow", servers.FloorKey)
	for _, want := range []string{"2.50×", "800 µs, fell behind", "slow fell behind in mix, round 1: it acknowledged 1250 of 2500"} {
		if text := string(c.Text()); !strings.Contains(text, want) {
			t.Errorf("Text =\n%s\nwant %q in it", text, want)
		}
	}
	if svg := string(c.MixSVG()); !strings.Contains(svg, "2.5× floor") || strings.Count(svg, "fell behind") != 1 {
		t.Errorf("MixSVG =\n%s\nwant Kith's ratio, and one server that fell behind", svg)
	}
}
