package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// readScripts returns each method's effects as recorded in a server's test scripts. An empty server means
// Kith itself. See package sim for the script format.
func readScripts(root, server string) (map[string]effects, error) {
	pattern := "actors/feature/*/*/*.txt"
	if server != "" {
		pattern = server + "/*/*.txt"
	}
	files, err := filepath.Glob(filepath.Join(root, pattern))
	shown := map[string]effects{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		readScript(string(text), shown)
	}
	return shown, err
}

func readScript(text string, shown map[string]effects) {
	held := false // The previous call used "hold", so its tells appear in this call's output.
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		call, outcome, _ := strings.Cut(paragraph, "\n----\n")
		for strings.HasPrefix(call, "#") {
			_, call, _ = strings.Cut(call, "\n")
		}
		words := strings.Fields(call)
		if len(words) < 2 || !strings.Contains(words[1], ".") {
			continue
		}
		outcome, _, _ = strings.Cut(outcome, "\ntimer ") // Timer output is not caused by the call.
		e := shown[words[1]]
		for line := range strings.SplitSeq(outcome, "\n") {
			switch said := strings.Fields(line); {
			case strings.HasPrefix(line, "refused "):
				e.Refusals = append(e.Refusals, strings.TrimPrefix(line, "refused "))
			case len(said) < 3 || said[0] != "event" && said[0] != "signal":
			case line[0] != ' ':
				e.Events = append(e.Events, said[2])
			case !held:
				e.Later = append(e.Later, said[2])
			}
		}
		shown[words[1]] = e
		held = slices.Contains(words, "hold")
	}
}

// placeholder matches a parameter in an error template, and captures its policy key, if any.
var placeholder = regexp.MustCompile(`<\w+>|\{(\w+)\}`)

// matchErrorTemplate returns the longest error template in written that matches the formatted error shown, or ""
// if none matches.
func matchErrorTemplate(shown string, written []string) (best string) {
	for _, refusal := range written {
		parts := placeholder.Split(refusal, -1)
		if len(refusal) <= len(best) || !strings.HasPrefix(shown, parts[0]) {
			continue
		}
		for i, part := range parts {
			parts[i] = regexp.QuoteMeta(part)
		}
		if regexp.MustCompile("^" + strings.Join(parts, ".*") + "$").MatchString(shown) {
			best = refusal
		}
	}
	return best
}
