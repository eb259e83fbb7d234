package config

import (
	_ "embed" // for go:embed
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"
)

// configInit is the configuration template without the policy settings. A test generates it from the doc
// comments and defaults in the code.
//
//go:embed template.toml
var configInit string

// Template returns the commented configuration file that `kith config init` prints, including the policy
// settings that features declare.
func Template() string {
	const section = "[tenants." + demoTenant + ".policy]\n"
	return strings.Replace(configInit, section, section+policyTemplate(), 1)
}

// policyTemplate returns all policy settings with their defaults and descriptions.
func policyTemplate() string {
	var b strings.Builder
	policy := Default().Tenants[demoTenant].Policy
	for _, k := range policySettings() {
		b.WriteByte('\n')
		for _, line := range WrapText(k.Name+" "+k.About, commentWidth) {
			b.WriteString("# " + line + "\n")
		}
		fmt.Fprintf(&b, "#%s = %s\n", k.Name, setting{name: k.Name, value: reflect.ValueOf(k.Value(&policy))}.toml())
	}
	return b.String()
}

// commentWidth is the wrap width that fits template comments in an 80-column terminal.
const commentWidth = 78

// WrapText word-wraps text into lines of at most width characters.
func WrapText(text string, width int) (lines []string) {
	line := ""
	for _, word := range strings.Fields(text) {
		if line != "" && utf8.RuneCountInString(line+" "+word) > width {
			lines = append(lines, line)
			line = ""
		}
		line = strings.TrimPrefix(line+" "+word, " ")
	}
	return append(lines, line)
}
