// Package patches holds the mutants as patches, and applies them to a copy of the sources.
//
// A mutant's name is the name of its file. Its folder says which test must detect it:
//
//	crash    TestMutants in test/features
//	raft     TestMutants in actors/cluster/raft
//	claims   the test of each claim that lists it as a fault in internal/claims/claims.toml
//	support  no mutants, but the code that they share
//
// A patch is a description followed by hunks, which are like those of a unified diff without line numbers:
//
//	A running node ignores new timers until it is restarted.
//
//	@@ actors/host
//	 func (t *timerRunner) released(it *commitItem) {
//	-	if it.out.NextTimer != 0 {
//	+	if it.out.NextTimer != 0 && !t.core.Registry.Mutant("timer-dropped") {
//
// A hunk's old lines must occur exactly once in the Go files in and below the folder that it names,
// not counting tests. So a patch still applies if its code moves to another file. A hunk that names a Go
// file adds that file. Package mutant is imported where a hunk uses it.
package patches

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"reflect"
	"regexp"
	"strings"

	"kith.example/test/mutant"
)

//go:embed */*.patch
var files embed.FS

// Mutants returns the mutants in a folder, sorted by name. It panics if there is no such folder.
func Mutants(folder string) []mutant.ID {
	entries, err := files.ReadDir(folder)
	if err != nil {
		panic(err)
	}
	var ids []mutant.ID
	for _, entry := range entries {
		ids = append(ids, mutant.ID(strings.TrimSuffix(entry.Name(), ".patch")))
	}
	return ids
}

// Apply applies all patches to the repository at root, without writing to it. It returns the text of the
// changed and added files by path. Its error names every patch that does not apply.
func Apply(root fs.FS) (map[string]string, error) { return apply(root, files) }

func apply(root, patches fs.FS) (map[string]string, error) {
	names, err := fs.Glob(patches, "*/*.patch")
	if err != nil {
		return nil, err
	}
	t := tree{root: root, changed: map[string]string{}}
	var faults []error
	for _, name := range names {
		text, err := fs.ReadFile(patches, name)
		if err == nil {
			err = t.applyPatch(string(text))
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("test/mutant/patches/%s: %w", name, err))
		}
	}
	return t.changed, errors.Join(faults...)
}

// A tree is a repository with changes in memory.
type tree struct {
	root    fs.FS
	changed map[string]string // text by path
}

func (t tree) applyPatch(text string) error {
	hunks, err := parse(text)
	if err != nil {
		return err
	}
	for _, h := range hunks {
		if err := t.applyHunk(h); err != nil {
			return err
		}
	}
	return nil
}

func (t tree) applyHunk(h hunk) error {
	if path.Ext(h.target) == ".go" {
		if _, err := t.read(h.target); !errors.Is(err, fs.ErrNotExist) || h.old != "" {
			return fmt.Errorf("%s must be a new file; to change a file, name its folder", h.target)
		}
		t.changed[h.target] = withImport(h.new, h)
		return nil
	}
	old := "\n" + h.old // It matches only whole lines.
	found, err := t.find(h.target, old)
	if err != nil {
		return fmt.Errorf("the patch is stale: %w", err)
	}
	if len(found) != 1 {
		return fmt.Errorf("the patch is stale: %s has these lines %d times, want once:%s", h.target, len(found), old)
	}
	text, err := t.read(found[0])
	if err != nil {
		return err
	}
	t.changed[found[0]] = withImport(strings.Replace(text, old, "\n"+h.new, 1), h)
	return nil
}

// find returns the path of the file for each occurrence of lines in and below a folder.
func (t tree) find(folder, lines string) (found []string, err error) {
	err = fs.WalkDir(t.root, folder, func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := t.read(name)
		for range strings.Count(text, lines) {
			found = append(found, name)
		}
		return err
	})
	return found, err
}

func (t tree) read(name string) (string, error) {
	if text, ok := t.changed[name]; ok {
		return text, nil
	}
	text, err := fs.ReadFile(t.root, name)
	return string(text), err
}

var (
	usesMutant    = regexp.MustCompile(`\bmutant\.[A-Z]`)
	packageClause = regexp.MustCompile(`(?m)^package \w+$`)
)

// withImport adds an import of package mutant to a file if h needs it. The import joins the line of the
// package clause, so packageClause does not match a second time.
func withImport(text string, h hunk) string {
	if !usesMutant.MatchString(h.new) {
		return text
	}
	return packageClause.ReplaceAllString(text, fmt.Sprintf("$0; import %q", reflect.TypeFor[mutant.ID]().PkgPath()))
}

// A hunk replaces lines. Both old and new end in a newline, unless they are empty.
type hunk struct {
	target   string // a folder, or a new Go file
	old, new string
}

func parse(text string) ([]hunk, error) {
	var hunks []hunk
	for line := range strings.SplitSeq(text, "\n") {
		if target, ok := strings.CutPrefix(line, "@@ "); ok {
			hunks = append(hunks, hunk{target: target})
			continue
		}
		if len(hunks) == 0 || line == "" {
			continue
		}
		h := &hunks[len(hunks)-1]
		code := line[1:] + "\n"
		switch line[0] {
		case '-':
			h.old += code
		case '+':
			h.new += code
		case ' ':
			h.old += code
			h.new += code
		default:
			return nil, fmt.Errorf("the line %q must start with a space, - or +", line)
		}
	}
	if len(hunks) == 0 {
		return nil, errors.New("no line starts with @@")
	}
	return hunks, nil
}
