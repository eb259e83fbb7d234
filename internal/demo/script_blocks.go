package demo

import (
	"fmt"
	"io/fs"
	"strings"
)

// A block is a line without indentation, together with the indented lines below it. All files
// of a script consist of blocks, empty lines, and comments, which begin with #.
type block struct {
	line
	gap  bool // there is an empty line before it
	body []line
}

// A line is a line of a file, without leading and trailing spaces.
type line struct {
	text  string
	place string // such as "people.txt:12"
}

// errorf returns an error that names the place of the line.
func (l line) errorf(format string, args ...any) error {
	return fmt.Errorf("%s: %w", l.place, fmt.Errorf(format, args...))
}

// cut splits a line of the form "key: value". The value is not empty.
func (l line) cut() (key, value string, err error) {
	key, value, ok := strings.Cut(l.text, ":")
	key, value = strings.TrimSpace(key), strings.TrimSpace(value)
	if !ok || key == "" || value == "" {
		return "", "", l.errorf("%q is not like \"key: value\"", l.text)
	}
	return key, value, nil
}

// readBlocks reads a file.
func readBlocks(files fs.FS, name string) ([]block, error) {
	data, err := fs.ReadFile(files, name)
	if err != nil {
		return nil, err
	}
	var blocks []block
	gap := true
	for i, text := range strings.Split(string(data), "\n") {
		l := line{strings.TrimSpace(text), fmt.Sprintf("%s:%d", name, i+1)}
		switch {
		case l.text == "":
			gap = true
		case l.text[0] == '#':
		case text[0] != ' ' && text[0] != '\t':
			blocks = append(blocks, block{line: l, gap: gap})
			gap = false
		case len(blocks) == 0:
			return nil, l.errorf("an indented line belongs to the one above it, and there is none")
		default:
			last := &blocks[len(blocks)-1]
			last.body = append(last.body, l)
		}
	}
	if len(blocks) == 0 {
		return nil, fmt.Errorf("%s is empty", name)
	}
	return blocks, nil
}
