package cli

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"kith.example/internal/config"
)

// promptWidth fits an 80-column terminal.
const promptWidth = 78

// A prompter asks for the values that a command's flags leave open. After the first error, it asks nothing.
type prompter struct {
	in  *bufio.Scanner
	out io.Writer
	err error

	interactive bool // whether a person can answer again
	asked       bool // whether any question has been shown
}

// isInteractive reports whether in is a terminal.
func isInteractive(in io.Reader) bool {
	f, ok := in.(*os.File)
	if !ok {
		return false
	}
	_, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	return err == nil
}

type question struct {
	flag, label, help, defaultValue string
	valid                           func(string) bool
}

// askOptional is like ask, but takes the default value if flags have answered all earlier questions, or if the input has
// ended. Scripts therefore need not answer it.
func (p *prompter) askOptional(value *string, q question) {
	if p.err != nil {
		return
	}
	if *value == "" && !p.asked {
		*value = q.defaultValue
	}
	p.ask(value, q)
	if *value == "" {
		*value = q.defaultValue
		p.err = nil
	}
}

// askScript asks a question that has no default once. It returns "" for an empty line or the end of the input,
// because older scripts do not know the question.
func (p *prompter) askScript(q question) string {
	p.show(q.help, q.label)
	p.in.Scan()
	answer := strings.TrimSpace(p.in.Text())
	if answer != "" {
		p.ask(&answer, q)
	}
	return answer
}

func (p *prompter) show(help, label string) {
	fmt.Fprintf(p.out, "\n%s%s: ", paragraph(help), paletteFor(p.out).paint(bold, label))
	p.asked = true
}

func paragraph(text string) string {
	return strings.Join(config.WrapText(text, promptWidth), "\n") + "\n"
}

// ask validates *value if its flag is set. Otherwise it repeats the question until the answer is valid.
func (p *prompter) ask(value *string, q question) {
	if p.err == nil && *value != "" && !q.valid(*value) {
		p.err = usage(fmt.Sprintf("--%s %q is not valid. %s", q.flag, *value, q.help))
	}
	if q.defaultValue != "" {
		q.label += " [" + q.defaultValue + "]"
	}
	for prefix := ""; p.err == nil && *value == ""; prefix = "That is not valid. " {
		p.show(prefix+q.help, q.label)
		if !p.in.Scan() {
			p.err = usage("no answer; pass --" + q.flag)
		} else if answer := cmp.Or(strings.TrimSpace(p.in.Text()), q.defaultValue); q.valid(answer) {
			*value = answer
		}
	}
}

// askPassword reads a line without showing it.
func (p *prompter) askPassword(label string) string {
	if p.err != nil {
		return ""
	}
	defer disableEcho(false)()
	fmt.Fprintf(p.out, "%s: ", paletteFor(p.out).paint(bold, label))
	if !p.in.Scan() {
		p.err = usage("no " + label + " on standard input")
	}
	fmt.Fprintln(p.out)
	return p.in.Text()
}
