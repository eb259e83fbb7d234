package cli

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"strings"

	"kith/internal/config"
)

// promptWidth fits an 80-column terminal.
const promptWidth = 78

// A prompter asks for the values that a command's flags leave open. After the first error, it asks nothing.
type prompter struct {
	in  *bufio.Scanner
	out io.Writer
	err error

	asked bool // whether any question has been shown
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

// ask validates *value if its flag is set. Otherwise it repeats the question until the answer is valid.
func (p *prompter) ask(value *string, q question) {
	if p.err == nil && *value != "" && !q.valid(*value) {
		p.err = usage(fmt.Sprintf("--%s %q is not valid. %s", q.flag, *value, q.help))
	}
	if q.defaultValue != "" {
		q.label += " [" + q.defaultValue + "]"
	}
	for prefix := ""; p.err == nil && *value == ""; prefix = "That is not valid. " {
		fmt.Fprintf(p.out, "\n%s\n%s: ", strings.Join(config.WrapText(prefix+q.help, promptWidth), "\n"), paletteFor(p.out).paint(bold, q.label))
		p.asked = true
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
