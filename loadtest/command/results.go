package command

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

	"kith.example/loadtest/exit"
	"kith.example/loadtest/htmlreport"
	"kith.example/loadtest/result"
)

// outputFlags name the CSV and HTML files to write a result to.
type outputFlags struct {
	CSV  string `name:"csv" placeholder:"FILE" help:"Also write the metrics, parameters and per-second samples as CSV. Use - for standard output."`
	HTML string `name:"html" placeholder:"FILE" help:"Also write a self-contained HTML report with charts. Use - for standard output."`
}

func (f outputFlags) write(r *result.Result) error {
	return errors.Join(writeResult(f.CSV, r.WriteCSV), writeResult(f.HTML, func(out io.Writer) error { return htmlreport.Write(out, r) }))
}

// LoadShowCmd shows a saved result.
type LoadShowCmd struct {
	File string `arg:"" help:"Result file written by --json."`
	outputFlags
}

// Help returns the detailed help for `kith load show`.
func (LoadShowCmd) Help() string {
	return `Examples:

  kith load show direct.json --html direct.html`
}

// Run implements `kith load show`.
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
	return errors.Join(r.WriteTable(out, useColor(out)), c.write(r))
}

// LoadDiffCmd compares two saved results.
type LoadDiffCmd struct {
	A    string `arg:"" help:"Baseline result file written by --json."`
	B    string `arg:"" help:"Result file to compare with the baseline."`
	HTML string `name:"html" placeholder:"FILE" help:"Also write an HTML report with charts of both runs. Use - for standard output."`
}

// Help returns the detailed help for `kith load diff`.
func (LoadDiffCmd) Help() string {
	return `Examples:

  kith load diff before.json after.json --html diff.html

Shows the metrics of both runs, whether B is better or worse, and any differences in parameters, versions and
limits. The exit code is 0 regardless of which run is better, or 10 if a file is truncated, has an unsupported
format, or comes from a failed run.`
}

// Run implements `kith load diff`.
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
	return errors.Join(d.WriteTable(out, useColor(out)), writeResult(c.HTML, func(out io.Writer) error { return htmlreport.WriteDiff(out, d) }))
}

// prepareResults checks, before a long run starts, that the output files are writable and do not overwrite
// each other or the inputs in read. It returns the stream for human-readable output: stderr if one of the
// files is "-", otherwise stdout.
func prepareResults(read []string, files ...string) (out *os.File, _ error) {
	out = os.Stdout
	files = slices.DeleteFunc(files, func(file string) bool { return file == "" })
	for i, file := range files {
		if slices.ContainsFunc(slices.Concat(read, files[:i]), func(other string) bool { return isSameFile(file, other) }) {
			return nil, usage(fmt.Sprintf("%s is specified twice; use a separate file for each result", file))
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
	one, _ := os.Stat(a)   // SameFile returns false for a nil FileInfo.
	other, _ := os.Stat(b) // Same as above.
	a, _ = filepath.Abs(a) // If Abs fails, writing the file fails too.
	b, _ = filepath.Abs(b) // Same as above.
	return a == b || os.SameFile(one, other)
}

// checkWritable checks that file can be written, without changing it. It skips pipes, because opening and
// closing a pipe would send EOF to its reader.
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

// resultMode is the mode of new result files, before the umask. Results contain no secrets.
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

func useColor(f *os.File) bool { return isTerminal(f) && os.Getenv("NO_COLOR") == "" }

// AfterApply is a kong hook that records the test's flags, including defaults, for the result file. New
// flags are therefore recorded automatically.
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

// flagValueText formats a flag's value for the result file. It returns "" for an unset flag.
func flagValueText(f *kong.Value) string {
	switch value := f.Target.Interface().(type) {
	case bool:
		return map[bool]string{true: "yes", false: "no"}[value]
	case []string:
		var all []string
		for _, one := range value {
			if f.Name == "set" { // Omit values, which may be secret: results are often published.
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
