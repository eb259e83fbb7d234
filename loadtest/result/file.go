package result

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"kith.example/loadtest/exit"
)

// maxFileBytes limits the size of a result file. A 24-hour run produces about 25 MiB.
const maxFileBytes = 256 << 20

// Read reads a JSON result file. It rejects truncated or corrupt files, other format versions, and runs
// without valid metrics. Errors carry the code exit.Result.
func Read(file string) (*Result, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, exit.Errorf(exit.Result, "read a result: %w", err)
	}
	text, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, exit.Errorf(exit.Result, "read a result: %w", err)
	}
	r, err := parse(text)
	if err != nil {
		return nil, exit.Errorf(exit.Result, "%s %w", file, err)
	}
	return r, nil
}

// parse decodes a result, checking the format version first because field types may differ between
// versions. Its errors are phrased to follow the file name.
func parse(text []byte) (*Result, error) {
	var head struct {
		Format     json.RawMessage
		Parameters json.RawMessage
	}
	if len(text) > maxFileBytes {
		return nil, fmt.Errorf("is not a kith load result: it is larger than %s", Bytes.Format(maxFileBytes))
	}
	switch err := json.NewDecoder(bytes.NewReader(text)).Decode(&head); {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return nil, fmt.Errorf("is truncated after %d bytes; rerun the test", len(text))
	case err == nil && head.Format == nil && head.Parameters != nil:
		return nil, fmt.Errorf("has no format version, but this version of Kith requires format %d; rerun the test", Format)
	case err != nil || head.Format == nil:
		return nil, errors.New("is not a kith load result; create one with --json")
	case string(head.Format) != strconv.Itoa(Format):
		return nil, fmt.Errorf("has format %.20s, but this version of Kith requires format %d; use the version that wrote it or rerun the test",
			head.Format, Format)
	}
	r := &Result{}
	if err := json.Unmarshal(withoutControls(text), r); err != nil {
		return nil, fmt.Errorf("is corrupt: %w", err)
	}
	if r.Failed != "" {
		return nil, fmt.Errorf("is from a failed run and has no metrics: %s", r.Failed)
	}
	if err := r.check(); err != nil {
		return nil, fmt.Errorf("is corrupt: %w", err)
	}
	return r, nil
}

// controls matches control characters in JSON strings. It also matches escaped backslashes, so that they
// are not mistaken for the start of an escape.
var controls = regexp.MustCompile(`\\\\|\\u00[0189][0-9a-fA-F]|\\[bfnrt]|[\x{7f}-\x{9f}]`)

// withoutControls replaces control characters with spaces, so that a shared result file cannot inject
// terminal escape sequences.
func withoutControls(text []byte) []byte {
	return controls.ReplaceAllFunc(text, func(found []byte) []byte {
		if string(found) == `\\` {
			return found
		}
		return []byte(" ")
	})
}

const (
	// maxListLen limits the metrics, series and settings in a file, because comparing them takes
	// quadratic time. The largest workload has 60.
	maxListLen = 1000
	// maxHistograms limits the histograms in a file. Each takes 190 KB of memory.
	maxHistograms = 50
)

func (r *Result) check() error {
	if len(r.Figures) == 0 {
		return errors.New("it has no metrics")
	}
	if max(len(r.Figures), len(r.Series), len(r.Settings), len(r.Environment)) > maxListLen {
		return fmt.Errorf("a list has more than %d entries", maxListLen)
	}
	seen := map[string]bool{}
	for _, f := range r.Figures {
		if f.Name == "" || seen[f.Name] {
			return fmt.Errorf("metric name %q is empty or duplicated", f.Name)
		}
		seen[f.Name] = true
	}
	return nil
}

// Latencies lists a run's latency histograms.
type Latencies []Latency

// UnmarshalJSON implements json.Unmarshaler. It checks the list's length before allocating any histograms.
func (all *Latencies) UnmarshalJSON(text []byte) error {
	var each []struct{}
	if err := json.Unmarshal(text, &each); err != nil || len(each) > maxHistograms {
		return fmt.Errorf("latencies must be a list of at most %d histograms", maxHistograms)
	}
	return json.Unmarshal(text, (*[]Latency)(all))
}

// These patterns cannot match inside a JSON string, which never contains a raw newline.
var (
	pair         = regexp.MustCompile(`\[\n *([-+.e\d]+),\n *([-+.e\d]+)\n *\]`)
	betweenPairs = regexp.MustCompile(`\],\n *\[`)
)

// WriteJSON writes v, a Result or a superset of it, as indented JSON. The points of each series or
// histogram stay on one line.
func WriteJSON(out io.Writer, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	text = betweenPairs.ReplaceAll(pair.ReplaceAll(text, []byte("[$1,$2]")), []byte("],["))
	_, err = out.Write(append(text, '\n'))
	return err
}

// WriteCSV writes the result in long format, one value per row, for spreadsheets, R and pandas.
func (r *Result) WriteCSV(out io.Writer) error {
	number := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	lines := [][]string{{"kind", "name", "second", "value", "unit", "better"}}
	add := func(kind, name, second, value string, unit Unit, better Direction) {
		lines = append(lines, []string{kind, escapeFormula(name), second, value, escapeFormula(string(unit)), escapeFormula(string(better))})
	}
	if r.Failed != "" {
		add("failed", "", "", escapeFormula(r.Failed), "", "")
	}
	if r.Missed != "" {
		add("missed", "", "", escapeFormula(r.Missed), "", "")
	}
	if r.Bottleneck != "" {
		add("bottleneck", "", "", escapeFormula(r.Bottleneck), "", "")
	}
	for _, o := range r.Objectives {
		add("objective", o.Figure+" "+o.Target, "", o.Verdict(), "", "")
	}
	for _, f := range r.Figures {
		add("figure", f.Name, "", number(f.Value), f.Unit, f.Better)
	}
	for _, sentence := range r.Warnings {
		add("warning", "", "", escapeFormula(sentence), "", "")
	}
	add("parameter", "load", "", escapeFormula(r.Load), "", "")
	for _, s := range r.Settings {
		add("parameter", s.Name, "", escapeFormula(s.Value), "", "")
	}
	for _, s := range r.Environment {
		add("environment", s.Name, "", escapeFormula(s.Value), "", "")
	}
	for _, p := range r.Phases {
		add("phase", p.Name, number(p.From), number(rounded(p.To-p.From)), Seconds, "")
	}
	for _, s := range r.Series {
		for _, p := range s.Points {
			add("series", s.Name, number(p[0]), number(p[1]), s.Unit, "")
		}
	}
	return csv.NewWriter(out).WriteAll(lines)
}

// escapeFormula prevents CSV injection by quoting text that a spreadsheet would interpret as a formula.
func escapeFormula(text string) string {
	if begin := strings.TrimLeftFunc(text, unicode.IsSpace); begin != "" && strings.ContainsAny(begin[:1], "=+-@") {
		return "'" + text
	}
	return text
}
