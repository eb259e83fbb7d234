package moderation

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"kith/internal/llm"
	"kith/internal/outbound"
)

// Config says who reviews the questions and answers of a tenant. The zero value has the built-in rules about self-harm.
type Config struct {
	// Rules has what is forbidden, by the name of its category. Default: none.
	Rules map[string]Rule `toml:"rules"`
	// Moderation is a server that speaks the OpenAI API and has /moderations. Default: none.
	Moderation llm.Endpoint `toml:"moderation"`
	// Webhook is a server of the tenant. Default: none.
	Webhook Webhook `toml:"webhook"`
	// WhenDown says what happens while one of these two gives no verdict: wait or refuse. Default: wait.
	WhenDown string `toml:"when_down"`
	// Wait is how long a text waits for a verdict before it is refused after all. Default: 2m.
	Wait time.Duration `toml:"wait"`
}

// A Rule forbids the texts of one category.
type Rule struct {
	// Words has whole words and phrases; one that ends in * also finds longer words. They are found in spite of capitals,
	// accents, repeated letters, look-alikes, digits for letters, and what stands between their letters. Chinese ones are found in both their forms.
	Words []string `toml:"words"`
	// Patterns has regular expressions (RE2). They see the text in small letters, without accents and invisible characters,
	// and with one space for each gap. In an answer they are sure to find matches of up to 200 characters.
	// Mind that \b knows only Latin letters and digits.
	Patterns []string `toml:"patterns"`
	// MinorsOnly limits the rule to minors. Default: false.
	MinorsOnly bool `toml:"minors_only"`
}

// Webhook gets "assistant.review" with a text, and nothing about who has asked. It answers 200 with {"blocked": false} or
// {"blocked": true}, and may add "self_harm" and the "category" of a rule. Its settings are those of outbound.Webhook.
type Webhook struct {
	URL                      string `toml:"url"`
	Secret                   string `toml:"secret"`
	InsecureHTTP             bool   `toml:"insecure_http"`
	InsecurePrivateAddresses bool   `toml:"insecure_private_addresses"`
}

const (
	whenDownWait   = "wait"
	whenDownRefuse = "refuse"
	// defaultWait is long enough for a reviewer to restart. maxWait is as long as an answer may take.
	defaultWait = 2 * time.Minute
	maxWait     = 30 * time.Minute
	// maxWords and maxPatterns bound all rules together. Words cost memory only, but each pattern reads each text.
	maxWords    = 50_000
	maxPatterns = 64
	// maxRuleBytes bounds one word or pattern.
	maxRuleBytes = 1000
)

var categoryName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,31}$`)

// Validate reports everything that is wrong, one line each. Each line begins with a setting.
func (c Config) Validate() error { return c.read(&ruleSet{}) }

// read is Validate, and writes the rules into a rule set.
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

// addRules writes the operator's rules into a rule set.
func (c Config) addRules(b *ruleSet) error {
	var errs []error
	words := 0
	for _, name := range slices.Sorted(maps.Keys(c.Rules)) {
		if !categoryName.MatchString(name) {
			errs = append(errs, fmt.Errorf("rules.%s needs a name of up to 32 small letters, digits, - and _", name))
		}
		r := c.Rules[name]
		ban := &ruleAction{verdict: Verdict{Blocked: true, SelfHarm: name == SelfHarm, Category: name}, minorsOnly: r.MinorsOnly}
		words += len(r.Words)
		for i, word := range r.Words {
			if len(word) > maxRuleBytes || !b.addWord(word, ban) {
				errs = append(errs, fmt.Errorf("rules.%s.words number %d must have a letter or a digit, and at most %d bytes", name, i+1, maxRuleBytes))
			}
		}
		for i, pattern := range r.Patterns {
			if err := b.addPattern(pattern, ban); err != nil {
				errs = append(errs, fmt.Errorf("rules.%s.patterns number %d %w", name, i+1, err))
			}
		}
	}
	if words > maxWords || len(b.patterns) > maxPatterns {
		errs = append(errs, fmt.Errorf("rules have %d words and %d patterns; at most %d and %d are accepted", words, len(b.patterns), maxWords, maxPatterns))
	}
	return errors.Join(errs...)
}

// prefixErrors puts the name of a section before each line of an error.
func prefixErrors(section string, err error) error {
	if err == nil {
		return nil
	}
	return errors.New(section + strings.ReplaceAll(err.Error(), "\n", "\n"+section))
}

func (w Webhook) hook() outbound.Webhook {
	return outbound.Webhook{URL: w.URL, Secret: w.Secret, InsecureHTTP: w.InsecureHTTP, InsecurePrivateAddresses: w.InsecurePrivateAddresses}
}
