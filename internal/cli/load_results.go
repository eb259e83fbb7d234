package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"kith/loadtest/exit"
	"kith/loadtest/htmlreport"
	"kith/loadtest/result"
)

// outputFlags name the CSV and HTML files to write a result to.
type outputFlags struct {
	CSV  string `name:"csv" placeholder:"FILE" help:"Also write the figures, the parameters and each second as CSV; - is standard output."`
	HTML string `name:"html" placeholder:"FILE" help:"Also write a page with plots, as one file that needs no network; - is standard output."`
}

func (f outputFlags) write(r *result.Result) error {
	return errors.Join(writeResult(f.CSV, r.WriteCSV), writeResult(f.HTML, func(out io.Writer) error { return htmlreport.Write(out, r) }))
}

// LoadShowCmd shows a saved result.
type LoadShowCmd struct {
	File string `arg:"" help:"A result, as --json has written it."`
	outputFlags
}

// Help is what `kith load show --help` says below its first line.
func (LoadShowCmd) Help() string {
	return `Examples:

  kith load show direct.json --html direct.html`
}

// Run shows it.
func (c *LoadShowCmd) Run() error {
	r, err := result.Read(c.File)
	if err != nil {
		return err
	}
	out, err := prepareResults([]string{c.File}, c.CSV, c.HTML)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, "kith load", r.Load)
	return errors.Join(r.WriteTable(out, isColourful(out)), c.write(r))
}

// LoadDiffCmd compares two saved results.
type LoadDiffCmd struct {
	A    string `arg:"" help:"The earlier result, as --json has written it."`
	B    string `arg:"" help:"The result that is compared with it."`
	HTML string `name:"html" placeholder:"FILE" help:"Also write a page with plots of both; - is standard output."`
}

// Help is what `kith load diff --help` says below its first line.
func (LoadDiffCmd) Help() string {
	return `Examples:

  kith load diff before.json after.json --html diff.html

It shows each figure of both runs, whether B is better or worse, and which parameters, versions and limits differ. The exit code is 0
whichever is better, and 10 for a file that is cut off, has another format, or is from a run that failed.`
}

// Run compares them.
func (c *LoadDiffCmd) Run() error {
	a, err := result.Read(c.A)
	if err != nil {
		return err
	}
	b, err := result.Read(c.B)
	if err != nil {
		return err
	}
	out, err := prepareResults([]string{c.A, c.B}, c.HTML)
	if err != nil {
		return err
	}
	d := result.Compare(c.A, a, c.B, b)
	return errors.Join(d.WriteTable(out, isColourful(out)), writeResult(c.HTML, func(out io.Writer) error { return htmlreport.WriteDiff(out, d) }))
}

// prepareResults checks that files can be written, so that no long run is made for nothing, and that none replaces another or one that
// is read. It returns where the text for people goes: not to standard output, if a file does.
func prepareResults(read []string, files ...string) (out *os.File, _ error) {
	out = os.Stdout
	files = slices.DeleteFunc(files, func(file string) bool { return file == "" })
	for i, file := range files {
		if slices.ContainsFunc(slices.Concat(read, files[:i]), func(other string) bool { return isSameFile(file, other) }) {
			return nil, usage(fmt.Sprintf("%s is named twice; each result needs a file of its own", file))
		}
		if file == "-" {
			out = os.Stderr
		} else if err := checkWritable(file); err != nil {
			return nil, exit.Errorf(exit.Result, "the result could not be written: %w", err)
		}
	}
	return out, nil
}

func isSameFile(a, b string) bool {
	one, _ := os.Stat(a)   // Without it, SameFile is false.
	other, _ := os.Stat(b) // Likewise.
	a, _ = filepath.Abs(a) // If it fails, the file cannot be written either.
	b, _ = filepath.Abs(b) // Likewise.
	return a == b || os.SameFile(one, other)
}

// checkWritable leaves a file as it is. It does not open a pipe, whose reader would take that for the end.
func checkWritable(file string) error {
	info, err := os.Lstat(file)
	if err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		return nil
	}
	f, opening := os.OpenFile(file, os.O_WRONLY|os.O_CREATE, resultMode)
	if opening != nil {
		return opening
	}
	if err != nil {
		return errors.Join(f.Close(), os.Remove(file))
	}
	return f.Close()
}

// resultMode is that of a new result file, before the umask. A result has no secrets.
const resultMode = 0o666

// writeResult writes a file, unless its name is empty.
func writeResult(file string, write func(io.Writer) error) error {
	if file == "" {
		return nil
	}
	var text bytes.Buffer
	err := write(&text)
	if err == nil && file == "-" {
		_, err = text.WriteTo(os.Stdout)
	} else if err == nil {
		err = os.WriteFile(file, text.Bytes(), resultMode)
	}
	if err != nil {
		return exit.Errorf(exit.Result, "the result could not be written: %w", err)
	}
	return nil
}

func isColourful(f *os.File) bool { return isTerminal(f) && os.Getenv("NO_COLOR") == "" }

// AfterApply is a hook of kong. It notes the flags of the load, also those with their defaults, so that a result states any that is added.
func (c *reportFlags) AfterApply(parsed *kong.Context) error {
	c.flags = nil
	for _, f := range slices.Concat(parsed.Selected().Positional, flagValues(parsed.Selected())) {
		if slices.Contains([]string{"json", "csv", "html", "no-progress"}, f.Name) {
			continue
		}
		if value := flagValueText(f); value != "" {
			c.flags = append(c.flags, result.Setting{Name: f.Name, Value: value})
		}
	}
	return nil
}

func flagValues(command *kong.Node) (all []*kong.Value) {
	for _, f := range command.Flags {
		all = append(all, f.Value)
	}
	return all
}

// flagValueText returns the value of a flag for a result, or nothing if it has none.
func flagValueText(f *kong.Value) string {
	switch value := f.Target.Interface().(type) {
	case bool:
		return map[bool]string{true: "yes", false: "no"}[value]
	case []string:
		var all []string
		for _, one := range value {
			if f.Name == "set" { // A value may be a secret, and people publish results.
				one, _, _ = strings.Cut(one, "=")
			}
			all = append(all, one)
		}
		return strings.Join(all, ", ")
	}
	if f.Target.IsZero() && !f.HasDefault {
		return ""
	}
	return fmt.Sprint(f.Target.Interface())
}
