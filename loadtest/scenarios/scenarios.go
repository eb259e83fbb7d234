// Package scenarios parses scenario files and embeds the built-in ones. direct.toml documents the
// format.
//
// A scenario names a load and gives values for its flags. Parameters are defined only as flags, so
// this package does not know the keys.
package scenarios

import (
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"kith.example/loadtest/exit"
)

//go:embed *.toml
var builtIn embed.FS

// maxBytes limits the size of a scenario file. The largest built-in scenario is 2 KB.
const maxBytes = 64 << 10

// A Scenario is a workload with its parameters and SLO.
type Scenario struct {
	Name   string // built-in name or file path
	Text   []byte
	Load   string            // the command, such as "direct"
	About  string            // optional one-sentence description
	Values map[string]string // flag values by flag name
}

// Names returns the names of the built-in scenarios in alphabetical order.
func Names() (names []string) {
	files, _ := fs.Glob(builtIn, "*.toml") // The pattern is valid.
	for _, file := range files {
		names = append(names, strings.TrimSuffix(file, ".toml"))
	}
	return names
}

// Read returns the built-in scenario called name or, if there is none, reads name as a file. Errors carry
// the code exit.Usage.
func Read(name string) (*Scenario, error) {
	text, err := builtIn.ReadFile(name + ".toml")
	if err != nil {
		text, err = readFile(name)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, exit.Errorf(exit.Usage, "%s is neither a file nor one of the built-in scenarios: %s", name, strings.Join(Names(), ", "))
	}
	s := &Scenario{Name: name, Text: text, Values: map[string]string{}}
	if err == nil {
		err = s.parse()
	}
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "scenario %s: %w", name, err)
	}
	return s, nil
}

func readFile(name string) (text []byte, err error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if text, err = io.ReadAll(io.LimitReader(f, maxBytes+1)); len(text) > maxBytes {
		return nil, fmt.Errorf("file is larger than %d bytes", maxBytes)
	}
	return text, err
}

func (s *Scenario) parse() error {
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), s.Text)
	if err != nil {
		return err
	}
	var values map[string]any
	if err := toml.Unmarshal(text, &values); err != nil {
		if at, ok := errors.AsType[*toml.DecodeError](err); ok {
			line, _ := at.Position()
			return fmt.Errorf(`line %d is not valid (%w); durations and sizes need quotes, as in duration = "10s"`, line, err)
		}
		return err
	}
	for key, value := range values {
		switch value.(type) {
		case string, int64, float64, bool:
			s.Values[key] = fmt.Sprint(value)
		default:
			return fmt.Errorf("%s must be a number, string or boolean; tables and lists are not supported", key)
		}
	}
	s.Load, s.About = s.Values["load"], s.Values["about"]
	delete(s.Values, "load")
	delete(s.Values, "about")
	if s.Load == "" {
		return errors.New(`the key load is required, as in load = "direct"`)
	}
	return nil
}
