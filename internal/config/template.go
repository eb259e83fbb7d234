package config

import (
	_ "embed" // for go:embed
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"
)

// configInit has all settings except those of policies. A test creates it from the comments
// and defaults in the code.
//
//go:embed template.toml
var configInit string

// Template returns configInit with the settings of policies, which features declare.
func Template() string {
	const section = "[tenants." + demoTenant + ".policy]\n"
	return strings.Replace(configInit, section, section+policyTemplate(), 1)
}

// policyTemplate returns all settings of policies with their defaults and explanations.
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

// commentWidth is the longest line of a comment, in characters, for terminals with 80.
const commentWidth = 78

// WrapText breaks a text between words into lines of at most width characters.
func WrapText(text string, width int) (lines []string) {
	line := ""
	for _, word := range strings.Fields(text) {
		if line != "" && utf8.RuneCountInString(line+" "+word) > width {
			lines, line = append(lines, line), ""
		}
		line = strings.TrimPrefix(line+" "+word, " ")
	}
	return append(lines, line)
}
