package demo

import (
	"fmt"
	"io/fs"
	"strings"
)

// A block is an unindented line and the indented lines below it. Script files consist of blocks, blank
// lines and # comments.
type block struct {
	line
	gap  bool // preceded by a blank line
	body []line
}

// A line is a line of a file, without leading and trailing spaces.
type line struct {
	text  string
	place string // such as "people.txt:12"
}

// errorf returns an error prefixed with the file name and line number.
func (l line) errorf(format string, args ...any) error {
	return fmt.Errorf("%s: %w", l.place, fmt.Errorf(format, args...))
}

// cut splits a "key: value" line. It returns an error if either part is empty.
func (l line) cut() (key, value string, err error) {
	key, value, ok := strings.Cut(l.text, ":")
	key, value = strings.TrimSpace(key), strings.TrimSpace(value)
	if !ok || key == "" || value == "" {
		return "", "", l.errorf("invalid format %q; expected \"key: value\"", l.text)
	}
	return key, value, nil
}

// readBlocks parses a script file into blocks. An empty file is an error.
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
			return nil, l.errorf("the first line must not be indented")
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
