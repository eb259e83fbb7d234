package cli

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"kith.example/internal/config"
	"kith.example/internal/llm"
	"kith.example/internal/service/assistants"
)

// listModelsTimeout is the timeout for listing models when `kith dev --model` starts.
const listModelsTimeout = 15 * time.Second

// resolveModel checks that the --model server is reachable, adds /v1 to a bare URL, and picks a default
// ModelName.
func (c *DevCmd) resolveModel() error {
	if c.Model == "" {
		if c.ModelName != "" {
			return usage("--model-name needs --model URL")
		}
		return nil
	}
	if u, err := url.Parse(c.Model); err == nil && strings.Trim(u.Path, "/") == "" {
		c.Model = u.JoinPath("v1").String()
	}
	client, err := llm.New(llm.Endpoint{URL: c.Model}, llm.Limits{FirstToken: listModelsTimeout})
	if err != nil {
		return usage("--model must be the URL of an OpenAI-compatible server, such as http://127.0.0.1:11434/v1, without a password or query")
	}
	defer client.Close()
	names, err := client.Models(context.Background())
	if err != nil {
		return fmt.Errorf("--model: cannot list the models at %s: %w\nCheck the URL, and that the model server is ready. "+
			"If it needs a key, configure an assistant instead: see docs/assistants.md", c.Model, err)
	}
	if c.ModelName == "" {
		// The list does not include model types, so recognize embedding models by name.
		i := slices.IndexFunc(names, func(name string) bool { return !strings.Contains(strings.ToLower(name), "embed") })
		if i < 0 {
			return fmt.Errorf("--model: the server at %s has no chat model; load one first", c.Model)
		}
		c.ModelName = names[i]
	}
	if !slices.Contains(names, c.ModelName) {
		return fmt.Errorf("unknown --model-name %q; the server at %s offers %q", c.ModelName, c.Model, names)
	}
	fmt.Printf("Using the model %q at %s.\n", c.ModelName, c.Model)
	return nil
}

// configureModel adds the model of --model as the assistant "local", and as the translator of
// tenants that have none.
func (c *DevCmd) configureModel(cfg *config.Config) {
	if c.Model == "" {
		return
	}
	all := map[string]assistants.Config{"local": {URL: c.Model, Model: c.ModelName, Name: "Local model"}}
	maps.Copy(all, cfg.Assistants)
	cfg.Assistants = all
	for _, name := range cfg.ChatTenants() {
		t := cfg.Tenants[name]
		if t.Translator.URL == "" {
			t.Translator.URL, t.Translator.Model = c.Model, c.ModelName
			cfg.Tenants[name] = t
		}
	}
}
