package httpapi

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
)

// A pattern is a parsed Route.Path. http.ServeMux is not used, because it cannot match a wildcard after a prefix,
// as in "/bot{token}".
type pattern []segment

// A segment is literal text, optionally followed by a wildcard.
type segment struct {
	text     string // starts with a slash
	wildcard string // the wildcard's name, or ""
	rest     bool   // the wildcard also matches slashes
}

var segmentSyntax = regexp.MustCompile(`^([^{}]*)(?:\{(\w+)(\.\.\.)?\})?$`)

func parsePattern(path string) (pattern, error) {
	if !strings.HasPrefix(path, "/") {
		return nil, errors.New("the path must start with a slash")
	}
	var p pattern
	parts := strings.Split(path[1:], "/")
	for i, part := range parts {
		m := segmentSyntax.FindStringSubmatch(part)
		if m == nil || m[3] != "" && i < len(parts)-1 {
			return nil, errors.New("a wildcard must be {name} at the end of a segment, or {name...} at the end of the path")
		}
		p = append(p, segment{"/" + m[1], m[2], m[3] != ""})
	}
	return p, nil
}

// match reports whether path matches p, and returns the value of the named wildcard.
func (p pattern) match(path, wildcard string) (value string, ok bool) {
	for _, s := range p {
		if path, ok = strings.CutPrefix(path, s.text); !ok {
			return "", false
		}
		if s.wildcard == "" {
			continue
		}
		end := strings.IndexByte(path, '/')
		if end < 0 || s.rest {
			end = len(path)
		}
		if s.wildcard == wildcard {
			value = path[:end]
		}
		path = path[end:]
	}
	return value, path == ""
}

// compare orders patterns from most to least specific. It returns 0 if they match the same paths.
func (p pattern) compare(other pattern) int {
	return slices.CompareFunc(p, other, func(a, b segment) int {
		// If both segments match, one text is a prefix of the other, so descending order puts the longer first.
		return cmp.Or(cmp.Compare(b.text, a.text), cmp.Compare(a.breadth(), b.breadth()))
	})
}

// breadth ranks segments with the same text by how much they match.
func (s segment) breadth() int {
	switch {
	case s.rest:
		return 2
	case s.wildcard != "":
		return 1
	}
	return 0
}
