package assistants

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/legal/processors"
	"kith.example/internal/llm"
)

// Config configures one assistant.
type Config struct {
	// URL is the base URL of an OpenAI-compatible API. It usually ends in /v1.
	URL string `toml:"url"`
	// Model is the provider's name for the chat model. Required.
	Model string `toml:"model"`
	// EmbeddingModel is the provider's name for the model that serves /v1/embeddings. Default: none, which
	// disables embeddings.
	EmbeddingModel string `toml:"embedding_model"`
	// KeyFile is the path of a file that contains the provider's API key. The file must be readable only
	// by its owner (mode 0600). Default: no key is sent.
	KeyFile string `toml:"key_file"`
	// Name is the assistant's display name, and About is the optional description on its profile. Name
	// defaults to the name of the configuration section.
	Name  string `toml:"name"`
	About string `toml:"about"`
	// Instructions is the system prompt sent with every question.
	Instructions string `toml:"instructions"`
	// Provider is the name of the organization that runs the model, and Privacy is the optional URL of its
	// privacy policy. Users see both before asking a question. Provider defaults to the domain in URL.
	Provider string `toml:"provider"`
	Privacy  string `toml:"privacy"`
	// Relayed indicates that a local URL is a proxy for a remote model. Otherwise, users are told that a
	// model with a local URL runs on this server. Remote moderation services are listed separately, in
	// receipts. Default: false.
	Relayed bool `toml:"relayed"`
	// Withhold lists the scopes that users cannot grant to this assistant: conversation, messages, tags,
	// area or recommendations. Default: none.
	Withhold []string `toml:"withhold"`
	// Tenants lists the tenants that can use the assistant. Default: all tenants.
	Tenants []string `toml:"tenants"`
	// MaxStreams limits the number of answers generated concurrently; additional requests are queued. One
	// user can occupy at most a quarter of the streams, and half are reserved for users with no other
	// answer in progress. Default: 100.
	MaxStreams int `toml:"max_streams"`
	// MaxTokens limits the tokens per answer, including the model's reasoning. Default: no token limit,
	// although answers never exceed 128 KiB.
	MaxTokens int `toml:"max_tokens"`
	// ContextBytes limits the total size of the messages sent to the model as context for one question. A
	// prompt never includes more than 500 messages. Default: 32 KiB, or about 10,000 tokens.
	ContextBytes int64 `toml:"context_bytes"`
	// FirstTokenTimeout limits the wait for the start of an answer, which includes loading the model. Streamed reasoning
	// restarts it. Default: 5m; at most 30m.
	FirstTokenTimeout time.Duration `toml:"first_token_timeout"`
	// Silence limits the gap between two chunks of an answer. Default: 30s; at most 30m.
	Silence time.Duration `toml:"silence"`
}

const (
	defaultStreams, maxStreams  = 100, 10_000
	defaultContext, maxContext  = 32 << 10, 512 << 10
	maxNameBytes, maxAboutBytes = 64, 280
	maxInstructionBytes         = 32 << 10
)

var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,31}$`)

// Validate checks the configuration of the named assistant. It returns an error with one line per problem,
// each starting with the name of the setting.
func (c Config) Validate(name string) error {
	errs := []error{c.endpoint().Validate()}
	check := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	check(validName.MatchString(name), "name: the section name must be 1 to 32 lowercase letters, digits or hyphens")
	check(c.Model != "", "model is missing")
	check(max(len(c.Name), len(c.Provider)) <= maxNameBytes, "name and provider must be at most %d bytes each", maxNameBytes)
	check(len(c.About) <= maxAboutBytes, "about must be at most %d bytes", maxAboutBytes)
	check(len(c.Instructions) <= maxInstructionBytes, "instructions must be at most %d bytes", maxInstructionBytes)
	check(c.Privacy == "" || strings.HasPrefix(c.Privacy, "https://"), "privacy must be a URL that starts with https://")
	check(c.MaxStreams >= 0 && c.MaxStreams <= maxStreams, "max_streams must be from 1 to %d", maxStreams)
	check(c.MaxTokens >= 0, "max_tokens must not be negative")
	check(c.ContextBytes >= 0 && c.ContextBytes <= maxContext, "context_bytes must be at most %d KiB", maxContext>>10)
	check(c.FirstTokenTimeout >= 0 && c.FirstTokenTimeout <= llm.MaxDuration, "first_token_timeout must be from 0 to %v", llm.MaxDuration)
	check(c.Silence >= 0 && c.Silence <= llm.MaxDuration, "silence must be from 0 to %v", llm.MaxDuration)
	for _, scope := range c.Withhold {
		check(
			pb.Grant_Scope_value[strings.ToUpper(scope)] != 0,
			"withhold contains %q; valid values are conversation, messages, tags, area and recommendations",
			scope,
		)
	}
	return errors.Join(errs...)
}

// Serves reports whether the assistant is available to the named tenant.
func (c Config) Serves(tenant string) bool {
	return len(c.Tenants) == 0 || slices.Contains(c.Tenants, tenant)
}

// Connections returns the maximum number of concurrent requests to the model.
func (c Config) Connections() int { return cmp.Or(c.MaxStreams, defaultStreams) }

// Context returns ContextBytes, or its default if unset.
func (c Config) Context() int { return int(cmp.Or(c.ContextBytes, defaultContext)) }

// Item returns the user-visible description of the named assistant.
func (c Config) Item(name string) *pb.AssistantItem {
	who, local := processors.Party{Address: c.URL, Label: processors.Label{Name: c.Provider, Elsewhere: c.Relayed}}.DisplayName()
	item := &pb.AssistantItem{
		UserId: entity.AssistantPrefix + name, Name: cmp.Or(c.Name, name), About: c.About,
		Provider: who, Privacy: c.Privacy, Local: local,
		Model: entity.Truncate(c.Model, maxNameBytes), // Local servers use long paths as model names.
	}
	for scope := pb.Grant_CONVERSATION; pb.Grant_Scope_name[int32(scope)] != ""; scope++ {
		if !slices.ContainsFunc(c.Withhold, func(s string) bool { return strings.EqualFold(s, scope.String()) }) {
			item.Scopes = append(item.Scopes, scope)
		}
	}
	return item
}

func (c Config) endpoint() llm.Endpoint {
	return llm.Endpoint{URL: c.URL, Model: c.Model, KeyFile: c.KeyFile}
}
