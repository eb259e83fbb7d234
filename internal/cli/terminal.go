package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"golang.org/x/sys/unix"
)

// onTerminal reports whether out is a terminal.
func onTerminal(out io.Writer) bool {
	f, ok := out.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// disableEcho hides what the user types, and returns a function that restores the terminal. If singleKeys
// is true, it also disables line buffering.
func disableEcho(singleKeys bool) (restore func()) {
	before, err := unix.IoctlGetTermios(unix.Stdin, getTermios)
	if err != nil {
		return func() {} // stdin is not a terminal.
	}
	now := *before
	now.Lflag &^= unix.ECHO
	if singleKeys {
		now.Lflag &^= unix.ICANON
	}
	_ = unix.IoctlSetTermios(unix.Stdin, setTermios, &now)                     // On failure, input still works.
	return func() { _ = unix.IoctlSetTermios(unix.Stdin, setTermios, before) } // The terminal may be gone.
}

// A palette applies ANSI colors if they are enabled.
type palette struct{ on bool }

// paletteFor returns the palette for out. Color is enabled only on a capable terminal, and only if NO_COLOR
// is unset (see no-color.org).
func paletteFor(out io.Writer) palette {
	return palette{onTerminal(out) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"}
}

// ANSI SGR parameters.
const (
	faint   = "2"
	bold    = "1"
	red     = "31"
	green   = "32"
	yellow  = "33"
	blue    = "34"
	magenta = "35"
	cyan    = "36"
)

func (p palette) paint(colour, text string) string {
	if !p.on || colour == "" || text == "" {
		return text
	}
	return "\x1b[" + colour + "m" + text + "\x1b[0m"
}

// printJSON writes v as one line of JSON.
func printJSON(out io.Writer, v any) error {
	lines := json.NewEncoder(out)
	lines.SetEscapeHTML(false)
	return lines.Encode(v)
}

// printPretty writes indented JSON, with syntax highlighting on a terminal.
func printPretty(out io.Writer, text []byte) error {
	var b bytes.Buffer
	if err := json.Indent(&b, text, "", "  "); err != nil {
		return fmt.Errorf("the response is not valid JSON: %w", err)
	}
	b.WriteByte('\n')
	_, err := out.Write(paletteFor(out).json(b.Bytes()))
	return err
}

// json adds syntax highlighting to indented JSON.
func (p palette) json(text []byte) []byte {
	if !p.on {
		return text
	}
	var b bytes.Buffer
	for len(text) > 0 {
		n, colour := jsonToken(text)
		b.WriteString(p.paint(colour, string(text[:n])))
		text = text[n:]
	}
	return b.Bytes()
}

// jsonToken returns the length and color of the first token in text, which is indented JSON.
func jsonToken(text []byte) (n int, colour string) {
	const plain = " \n{}[],:"
	switch {
	case text[0] == '"':
		for n = 1; text[n] != '"'; n++ {
			if text[n] == '\\' {
				n++
			}
		}
		n++
		if n < len(text) && text[n] == ':' {
			return n, blue
		}
		return n, green
	case bytes.IndexByte([]byte(plain), text[0]) >= 0:
		for n < len(text) && bytes.IndexByte([]byte(plain), text[n]) >= 0 {
			n++
		}
		return n, ""
	default:
		n = bytes.IndexAny(text, plain)
		if n < 0 {
			n = len(text)
		}
		return n, yellow
	}
}

// progressEvery is the minimum interval between progress updates.
const progressEvery = 100 * time.Millisecond

// A progress is a status line that updates in place. It prints nothing unless out is a terminal.
type progress struct {
	out   io.Writer
	shown time.Time
}

// show replaces the status line, at most once per progressEvery.
func (p *progress) show(format string, args ...any) {
	if !onTerminal(p.out) || time.Since(p.shown) < progressEvery {
		return
	}
	p.shown = time.Now()
	fmt.Fprintf(p.out, "\r\033[K"+format, args...)
}

// clear erases the status line.
func (p *progress) clear() {
	if !p.shown.IsZero() {
		fmt.Fprint(p.out, "\r\033[K")
	}
}

// printTable prints the tab-separated header head and one row per item. If there are no items, it prints
// the message none instead.
func printTable[T any](out io.Writer, items []T, none, head string, row func(T) []string) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if len(items) == 0 {
		head = none
	}
	fmt.Fprintln(table, head)
	for _, item := range items {
		fmt.Fprintln(table, strings.Join(row(item), "\t"))
	}
	return table.Flush()
}

// localTime formats t in the local time zone, or returns zero if t is the zero time.
func localTime(t time.Time, zero string) string {
	if t.IsZero() {
		return zero
	}
	return t.Local().Format(time.DateTime)
}
