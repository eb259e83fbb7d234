package cli

import (
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"kith.example/internal/config"
	"kith.example/internal/monitor"
	"kith.example/internal/service/console"
)

// TopCmd shows live server statistics.
type TopCmd struct {
	AdminFlags

	Once bool `help:"Print once and exit."`
	JSON bool `name:"json" help:"Print each update as one line of JSON."`
}

// Help returns the detailed help for `kith top`.
func (TopCmd) Help() string {
	return `Examples:

  kith top
  kith top --once --json | jq .now.send_ms
  kith top --once --json | jq -e '.notices == []'      # fails if there are warnings

Statistics cover the last 30 seconds. Unavailable values, such as message latency on an idle server, appear as
a dash and are omitted from JSON. Press Ctrl-C to stop.`
}

const (
	// topEvery is the refresh interval, and topTimeout is the timeout for each refresh.
	topEvery, topTimeout = 2 * time.Second, 10 * time.Second
	// sparkLength is the number of samples in a sparkline, which covers 1 minute.
	sparkLength = 30
	// topColumns is the width at which text wraps.
	topColumns = 78

	// Escape sequences for the alternate screen, with the cursor hidden and line wrapping off.
	enterScreen, leaveScreen, clearScreen = "\x1b[?1049h\x1b[?25l\x1b[?7l", "\x1b[?7h\x1b[?25h\x1b[?1049l", "\x1b[H\x1b[J"
)

// Run implements `kith top`.
func (c *TopCmd) Run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return c.Execute(ctx, os.Stdout)
}

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *TopCmd) Execute(ctx context.Context, out io.Writer) error {
	screen := !c.Once && !c.JSON && onTerminal(out)
	if screen {
		fmt.Fprint(out, enterScreen)
		defer fmt.Fprint(out, leaveScreen)
	}
	for earlier := []monitor.Stats{}; ; {
		o, err := c.overview(ctx)
		earlier = append(earlier[max(0, len(earlier)-sparkLength+1):], o.Now)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && screen && len(earlier) > 1: // The server may be restarting.
			_, err = fmt.Fprintf(out, "%sThe server is not responding. Retrying…\n\n%s", clearScreen, indented(err.Error()))
		case err != nil:
		case c.JSON:
			err = printJSON(out, o)
		case screen:
			_, err = fmt.Fprint(out, clearScreen+fitToTerminal(topText(o, earlier, paletteFor(out))))
		default:
			_, err = fmt.Fprint(out, topText(o, nil, paletteFor(out)))
		}
		if err != nil || c.Once {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(topEvery):
		}
	}
}

func (c *TopCmd) overview(ctx context.Context) (o console.Overview, err error) {
	ctx, cancel := context.WithTimeout(ctx, topTimeout)
	defer cancel()
	err = c.call(ctx, http.MethodPost, "/admin/overview", console.OverviewRequest{}, &o)
	return o, err
}

// topLines lists the displayed statistics. factor converts each value to its display unit.
var topLines = []struct {
	name, figure, format, unit string
	factor                     float64
}{
	{"Connected", monitor.Connected, "%.0f", "devices", 1},
	{"Messages", monitor.Messages, "%.1f", "per sec", 1},
	{"Send latency", monitor.SendMs, "%.1f", "ms, p99", 1},
	{"Disk latency", monitor.DiskMs, "%.1f", "ms, p99", 1},
	{"Queued calls", monitor.Waiting, "%.0f", "", 1},
	{"CPU", monitor.CoresUsed, "%.2f", "cores", 1},
	{"Memory", monitor.Memory, "%.0f", "MB", 1e-6},
	{"Free disk", monitor.Free, "%.1f", "GB", 1e-9},
}

func topText(o console.Overview, earlier []monitor.Stats, p palette) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s on %s, up %v\n\n", p.paint(bold, "Kith"), o.Server.Version, o.Server.Name, o.At.Sub(o.Server.Started).Round(time.Second))
	for _, n := range o.Notices {
		if !n.Since.IsZero() {
			n.What += ", since " + n.Since.Local().Format("15:04")
		}
		fmt.Fprintf(&b, "%s\n%s\n\n", p.paint(yellow, "! "+n.What), indented(printable(n.Why)))
	}
	for _, l := range topLines {
		value := "–"
		if v, known := o.Now[l.figure]; known {
			value = fmt.Sprintf(l.format, v*l.factor)
		}
		line := fmt.Sprintf("%-16s%s %-10s%s", l.name, p.paint(bold, fmt.Sprintf("%10s", value)), l.unit, p.paint(cyan, sparkline(earlier, l.figure)))
		fmt.Fprintln(&b, strings.TrimRight(line, " "))
	}
	if len(o.Methods) > 0 {
		fmt.Fprintf(&b, "\n%s\n", p.paint(faint, fmt.Sprintf("%-27s%10s%10s%10s%10s", "SLOWEST METHODS", "CALLS", "P50 MS", "P99 MS", "ERRORS")))
	}
	for _, m := range o.Methods {
		fmt.Fprintf(&b, "%-27s%10d%10.1f%10.1f%10d\n", m.Name, m.Calls, m.P50Ms, m.P99Ms, m.Refused)
	}
	return b.String()
}

func sparkline(all []monitor.Stats, figure string) (line string) {
	bars := []rune("▁▂▃▄▅▆▇")
	highest := 0.0
	for _, f := range all {
		highest = max(highest, f[figure])
	}
	for _, f := range all {
		if v := f[figure]; v > 0 {
			line += string(bars[int(math.Round(v/highest*float64(len(bars)-1)))])
		} else {
			line += " "
		}
	}
	return line
}

func indented(text string) string {
	return "  " + strings.Join(config.WrapText(text, topColumns), "\n  ")
}

// fitToTerminal truncates text to the height of the terminal.
func fitToTerminal(text string) string {
	lines := strings.Split(text, "\n")
	if size, err := unix.IoctlGetWinsize(unix.Stdout, unix.TIOCGWINSZ); err == nil && size.Row > 0 {
		lines = lines[:min(len(lines), int(size.Row))]
	}
	return strings.Join(lines, "\n")
}
