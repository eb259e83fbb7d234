package server

import (
	"slices"

	"kith/actors/entity"
	"kith/internal/legal/processors"
	"kith/internal/llm/moderation"
	"kith/internal/service/assistants"
	"kith/internal/service/translate"
)

// openAssistants creates the assistant worker, which is idle until its Serve method is called.
func (n *Node) openAssistants(registry *entity.Registry) (err error) {
	tenants := map[string]moderation.Config{}
	for name, t := range n.Config.Tenants {
		tenants[name] = t.Review
	}
	n.assistants, err = assistants.New(assistants.Deps{
		Registry: registry, Secret: n.DB.Secret(), Assistants: n.Config.Assistants, Tenants: tenants, Log: n.Log, Metrics: n.Metrics,
		Reviewers: n.reviewersOf,
	})
	return err
}

// reviewersOf returns the names of a tenant's external moderation services, as listed in its register of
// data processors.
func (n *Node) reviewersOf(tenant entity.Tenant) (names []string) {
	for _, p := range n.processorRegister(tenant).Parties {
		if p.Use != processors.Moderation && p.Use != processors.Reviewer {
			continue
		}
		if shown := p.Describe(func(english string) string { return english }); !shown.Local && !slices.Contains(names, shown.Name) {
			names = append(names, shown.Name)
		}
	}
	return names
}

// openTranslations creates the translation and transcription service.
func (n *Node) openTranslations() (err error) {
	tenants := map[entity.Tenant]translate.Tenant{}
	for name := range n.Config.Tenants {
		number, _ := n.Host.Tenant(name) // Every configured tenant is registered at startup.
		tenants[number] = n.Config.TranslationConfig(name)
	}
	n.translations, err = translate.New(translate.Deps{
		Registry: n.Host.Registry, Node: n.Host, Files: n.Files, Register: n.processorRegister, Reviewer: n.assistants.Reviewer, Steady: monotonicNow, Log: n.Log,
	}, tenants)
	return err
}
