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

	"kith/internal/config"
	"kith/internal/monitor"
	"kith/internal/service/console"
)

// TopCmd shows how a server is.
type TopCmd struct {
	AdminFlags

	Once bool `help:"Print once, and end."`
	JSON bool `name:"json" help:"Print one line of JSON each time."`
}

// Help is what `kith top --help` says below its first line.
func (TopCmd) Help() string {
	return `Examples:

  kith top
  kith top --once --json | jq .now.send_ms
  kith top --once --json | jq -e '.notices == []'      fails if something needs you

Figures are those of the last half minute. One that is not known, such as the time of a message while nobody
writes, is shown as a dash and missing in JSON. Ctrl-C ends it.`
}

const (
	// topEvery is the time between two refreshes, and topTimeout how long the server may take for one.
	topEvery, topTimeout = 2 * time.Second, 10 * time.Second
	// sparkLength is how many earlier values are drawn beside a figure: a minute.
	sparkLength = 30
	// topColumns is where sentences are broken.
	topColumns = 78

	// A terminal gets a screen of its own, without a cursor, that cuts long lines.
	enterScreen, leaveScreen, clearScreen = "\x1b[?1049h\x1b[?25l\x1b[?7l", "\x1b[?7h\x1b[?25h\x1b[?1049l", "\x1b[H\x1b[J"
)

// Run shows it until Ctrl-C.
func (c *TopCmd) Run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return c.Execute(ctx, os.Stdout)
}

// Execute is Run with explicit inputs and outputs.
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
		case err != nil && screen && len(earlier) > 1: // It may be restarting.
			_, err = fmt.Fprintf(out, "%sThe server does not answer; trying again.\n\n%s", clearScreen, indented(err.Error()))
		case err != nil:
		case c.JSON:
			err = printJSON(out, o)
		case screen:
			_, err = fmt.Fprint(out, clearScreen+fitToTerminal(topText(o, earlier, colours(out))))
		default:
			_, err = fmt.Fprint(out, topText(o, nil, colours(out)))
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

// topLines are the figures on the screen, and the factor that gives each its unit.
var topLines = []struct {
	name, figure, format, unit string
	factor                     float64
}{
	{"Connected", monitor.Connected, "%.0f", "devices", 1},
	{"Messages", monitor.Messages, "%.1f", "a second", 1},
	{"Send to durable", monitor.SendMs, "%.1f", "ms, p99", 1},
	{"Write to disk", monitor.DiskMs, "%.1f", "ms, p99", 1},
	{"Calls waiting", monitor.Waiting, "%.0f", "", 1},
	{"Processor", monitor.CoresUsed, "%.2f", "cores", 1},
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
		fmt.Fprintf(&b, "\n%s\n", p.paint(faint, fmt.Sprintf("%-27s%10s%10s%10s%10s", "SLOWEST METHODS", "CALLS", "P50 MS", "P99 MS", "REFUSED")))
	}
	for _, m := range o.Methods {
		fmt.Fprintf(&b, "%-27s%10d%10.1f%10.1f%10d\n", m.Name, m.Calls, m.P50Ms, m.P99Ms, m.Refused)
	}
	return b.String()
}

func sparkline(all []monitor.Stats, figure string) (line string) {
	bars, highest := []rune("▁▂▃▄▅▆▇"), 0.0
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

// fitToTerminal returns the lines that the terminal has room for.
func fitToTerminal(text string) string {
	lines := strings.Split(text, "\n")
	if size, err := unix.IoctlGetWinsize(unix.Stdout, unix.TIOCGWINSZ); err == nil && size.Row > 0 {
		lines = lines[:min(len(lines), int(size.Row))]
	}
	return strings.Join(lines, "\n")
}
