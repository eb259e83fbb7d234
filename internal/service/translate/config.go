package translate

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"golang.org/x/text/language"

	"kith.example/internal/llm"
)

// Translator configures a tenant's translation provider.
type Translator struct {
	// Kind is the protocol: openai, libretranslate or apertium. Default: openai.
	Kind string `toml:"kind"`
	// URL is the API's base URL, which for openai usually ends in /v1. Default: none; translation is
	// disabled.
	URL string `toml:"url"`
	// Model is the name of the model. It applies only to openai.
	Model string `toml:"model"`
	// KeyFile is the path of a file that contains the API key. It must be readable only by its owner (mode
	// 0600). Default: none.
	KeyFile string `toml:"key_file"`
	// Languages lists the target languages that users can choose, such as "es". Default: the provider's
	// own list, or 20 widely spoken languages with openai.
	Languages []string `toml:"languages"`
	// Timeout limits one translation, which includes loading the model. Default: 5m with openai, otherwise 30s; at most 10m.
	Timeout time.Duration `toml:"timeout"`
}

// Transcriber configures a tenant's speech-to-text provider, which must implement the OpenAI API.
type Transcriber struct {
	// URL is the API's base URL, which usually ends in /v1. Default: none; transcription is disabled.
	URL string `toml:"url"`
	// Model is the name of the model, such as "whisper-1".
	Model string `toml:"model"`
	// KeyFile is the path of a file that contains the API key. It must be readable only by its owner (mode
	// 0600). Default: none.
	KeyFile string `toml:"key_file"`
	// Timeout limits one transcription, which includes loading the model. Default: 5m; at most 10m.
	Timeout time.Duration `toml:"timeout"`
}

// The values of Translator.Kind.
const (
	kindOpenAI   = "openai"
	kindLibre    = "libretranslate"
	kindApertium = "apertium"
)

const (
	// The default timeouts. A model may have to load first; LibreTranslate and Apertium answer quickly.
	modelTimeout, engineTimeout = 5 * time.Minute, 30 * time.Second
	// maxTime limits the configured timeouts, and maxReviewTime the moderation of a translation. The web
	// client's requestTimeout must exceed their sum.
	maxTime, maxReviewTime = 10 * time.Minute, 2 * time.Minute
	// maxLanguages limits the list of target languages. The largest models support about 200.
	maxLanguages = 256
)

// languageCode matches "es", "ast", "zh-Hant" and "pt-BR".
var languageCode = regexp.MustCompile(`^[a-z]{2,3}(-[A-Z][a-z]{3})?(-[A-Z]{2})?$`)

func isLanguage(code string) bool {
	_, err := language.Parse(code)
	return err == nil && languageCode.MatchString(code)
}

// Validate reports all invalid settings, one per line. Each line starts with the key.
func (t Translator) Validate() error {
	if t.Kind+t.URL+t.Model+t.KeyFile == "" && len(t.Languages) == 0 && t.Timeout == 0 {
		return nil
	}
	errs := []error{t.endpoint().Validate(), validTimeout(t.Timeout)}
	switch kind := cmp.Or(t.Kind, kindOpenAI); {
	case kind != kindOpenAI && kind != kindLibre && kind != kindApertium:
		errs = append(errs, fmt.Errorf("kind is %q; it must be %s, %s or %s", kind, kindOpenAI, kindLibre, kindApertium))
	case kind != kindOpenAI && t.Model != "":
		errs = append(errs, fmt.Errorf("model has no effect with %s", kind))
	case kind == kindApertium && t.KeyFile != "":
		errs = append(errs, fmt.Errorf("key_file has no effect with %s", kind))
	}
	for i, code := range t.Languages {
		if !isLanguage(code) || i == maxLanguages {
			errs = append(errs, fmt.Errorf(`languages contains %q; it must list at most %d codes such as "es" or "zh-Hant"`, code, maxLanguages))
		}
	}
	return errors.Join(errs...)
}

// Validate reports all invalid settings, one per line. Each line starts with the key.
func (t Transcriber) Validate() error {
	if t == (Transcriber{}) {
		return nil
	}
	return errors.Join(t.endpoint().Validate(), validTimeout(t.Timeout))
}

func validTimeout(d time.Duration) error {
	if d < 0 || d > maxTime {
		return fmt.Errorf("timeout is %s; it must be at most %s", d, maxTime)
	}
	return nil
}

func (t Translator) timeout() time.Duration {
	if cmp.Or(t.Kind, kindOpenAI) == kindOpenAI {
		return cmp.Or(t.Timeout, modelTimeout)
	}
	return cmp.Or(t.Timeout, engineTimeout)
}

func (t Translator) endpoint() llm.Endpoint {
	return llm.Endpoint{URL: strings.TrimRight(t.URL, "/"), Model: t.Model, KeyFile: t.KeyFile}
}

func (t Transcriber) endpoint() llm.Endpoint {
	return llm.Endpoint{URL: t.URL, Model: t.Model, KeyFile: t.KeyFile}
}

// Tenant holds one tenant's translation and transcription settings.
type Tenant struct {
	Name        string
	Translator  Translator
	Transcriber Transcriber
}

// CheckFiles verifies that the API key files can be read. The error message starts with the configuration
// section.
func (t Tenant) CheckFiles() error {
	_, err := t.open()
	return err
}
