package moderation

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"kith.example/internal/llm"
	"kith.example/internal/outbound"
)

// Config configures how a tenant's assistant questions and answers are moderated. The zero value applies
// only the built-in self-harm rules.
type Config struct {
	// Rules maps category names to the words and patterns to block. Default: none.
	Rules map[string]Rule `toml:"rules"`
	// Moderation is an OpenAI-compatible server that implements /moderations. Default: none.
	Moderation llm.Endpoint `toml:"moderation"`
	// Webhook is an endpoint on the tenant's backend that reviews each text. Default: none.
	Webhook Webhook `toml:"webhook"`
	// WhenDown selects the behavior when the moderation server or webhook is unavailable: "wait" retries,
	// and "refuse" rejects the text immediately. Default: wait.
	WhenDown string `toml:"when_down"`
	// Wait is how long to retry an unavailable reviewer before rejecting the text. Default: 2m.
	Wait time.Duration `toml:"wait"`
}

// MessageConfig configures the review of posts and messages. The zero value turns it off.
type MessageConfig struct {
	// Rules maps category names to the words and patterns that open a case. A category named after the reason
	// of a report, such as child_safety, gives the case that reason. Default: none.
	Rules map[string]Rule `toml:"rules"`
	// Moderation is an OpenAI-compatible server that implements /moderations. Default: none.
	Moderation llm.Endpoint `toml:"moderation"`
	// Webhook is an endpoint on the tenant's backend that receives a "content.review" request for each text.
	// Default: none.
	Webhook Webhook `toml:"webhook"`
}

// IsSet reports whether c has a rule or a remote reviewer.
func (c *MessageConfig) IsSet() bool {
	return len(c.Rules) > 0 || c.Moderation.URL != "" || c.Webhook.URL != ""
}

// Config returns the settings for a Reviewer that leaves retries to its caller.
func (c *MessageConfig) Config() Config {
	return Config{Rules: c.Rules, Moderation: c.Moderation, Webhook: c.Webhook, WhenDown: whenDownRefuse}
}

// A Rule blocks one category of content.
type Rule struct {
	// Words lists whole words and phrases to block. A trailing * matches any suffix. Matching ignores
	// case, accents, repeated letters and separators between letters, and it recognizes lookalike letters
	// and digits. Chinese words match in both simplified and traditional form.
	Words []string `toml:"words"`
	// Patterns lists RE2 regular expressions to block. Before matching, the text is lowercased, accents
	// and invisible characters are removed, and whitespace is collapsed. In answers, matches longer than
	// 200 characters may be missed. Note that \b recognizes only ASCII word boundaries.
	Patterns []string `toml:"patterns"`
	// MinorsOnly limits the rule to minors. Default: false.
	MinorsOnly bool `toml:"minors_only"`
}

// Webhook configures an endpoint that receives an "assistant.review" request for each text. The request
// does not identify the user. The endpoint must respond with status 200 and {"blocked": false} or
// {"blocked": true}. It can also set "self_harm", and set "category" to the name of a rule. See
// outbound.Webhook for the fields.
type Webhook struct {
	URL                      string `toml:"url"`
	Secret                   string `toml:"secret"`
	InsecureHTTP             bool   `toml:"insecure_http"`
	InsecurePrivateAddresses bool   `toml:"insecure_private_addresses"`
}

const (
	whenDownWait   = "wait"
	whenDownRefuse = "refuse"
	// defaultWait is long enough for a remote reviewer to restart. maxWait equals the time limit for an
	// entire answer.
	defaultWait = 2 * time.Minute
	maxWait     = 30 * time.Minute
	// maxWords and maxPatterns limit the totals across all rules. Words cost only memory, but every
	// pattern has to scan every text.
	maxWords    = 50_000
	maxPatterns = 64
	// maxRuleBytes limits the size of a word or pattern.
	maxRuleBytes = 1000
)

var categoryName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,31}$`)

// Validate returns an error with one line per problem. Each line starts with the name of the setting.
func (c Config) Validate() error { return c.read(&ruleSet{}) }

// read validates c and adds its rules to b.
func (c Config) read(b *ruleSet) error {
	errs := []error{c.addRules(b), prefixErrors("webhook.", c.Webhook.hook().Validate())}
	if c.Moderation != (llm.Endpoint{}) {
		errs = append(errs, prefixErrors("moderation.", c.Moderation.Validate()))
	}
	if c.WhenDown != "" && c.WhenDown != whenDownWait && c.WhenDown != whenDownRefuse {
		errs = append(errs, fmt.Errorf("when_down is %q; it must be %s or %s", c.WhenDown, whenDownWait, whenDownRefuse))
	}
	if c.Wait < 0 || c.Wait > maxWait {
		errs = append(errs, fmt.Errorf("wait is %s; it must be at most %s", c.Wait, maxWait))
	}
	return errors.Join(errs...)
}

// addRules validates c.Rules and adds them to b.
func (c Config) addRules(b *ruleSet) error {
	var errs []error
	words := 0
	for _, name := range slices.Sorted(maps.Keys(c.Rules)) {
		if !categoryName.MatchString(name) {
			errs = append(errs, fmt.Errorf("rules.%s has an invalid name; start with a letter and use up to 32 lowercase letters, digits, - and _", name))
		}
		r := c.Rules[name]
		ban := &ruleAction{verdict: Verdict{Blocked: true, SelfHarm: name == SelfHarm, Category: name}, minorsOnly: r.MinorsOnly}
		words += len(r.Words)
		for i, word := range r.Words {
			if len(word) > maxRuleBytes || !b.addWord(word, ban) {
				errs = append(errs, fmt.Errorf("rules.%s.words entry %d must contain a letter or digit and be at most %d bytes", name, i+1, maxRuleBytes))
			}
		}
		for i, pattern := range r.Patterns {
			if err := b.addPattern(pattern, ban); err != nil {
				errs = append(errs, fmt.Errorf("rules.%s.patterns entry %d %w", name, i+1, err))
			}
		}
	}
	if words > maxWords || len(b.patterns) > maxPatterns {
		errs = append(errs, fmt.Errorf("rules contain %d words and %d patterns; the limit is %d words and %d patterns",
			words, len(b.patterns), maxWords, maxPatterns))
	}
	return errors.Join(errs...)
}

// prefixErrors prepends section to each line of err.
func prefixErrors(section string, err error) error {
	if err == nil {
		return nil
	}
	return errors.New(section + strings.ReplaceAll(err.Error(), "\n", "\n"+section))
}

func (w Webhook) hook() outbound.Webhook {
	return outbound.Webhook{URL: w.URL, Secret: w.Secret, InsecureHTTP: w.InsecureHTTP, InsecurePrivateAddresses: w.InsecurePrivateAddresses}
}
