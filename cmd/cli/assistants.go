package cli

import (
	"maps"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/assist"
	"kith/gateway/processors"
	"kith/gateway/review"
)

// openAssistants prepares the answering of questions. It begins with Serve.
func (n *node) openAssistants(registry *entity.Registry) (err error) {
	tenants := map[string]review.Config{}
	for name, t := range n.config.Tenants {
		tenants[name] = t.Review
	}
	n.assist, err = assist.New(assist.Deps{
		Registry: registry, Secret: n.db.Secret(), Assistants: n.config.Assistants, Tenants: tenants, Log: n.log, Metrics: n.metrics,
		Reviewers: n.reviewersOf,
	})
	return err
}

// reviewersOf returns the names of a tenant's reviewers that are not on this machine, as its register has them.
func (n *node) reviewersOf(tenant entity.Tenant) (names []string) {
	for _, p := range n.register(tenant).Parties {
		if p.Use != processors.Moderation && p.Use != processors.Reviewer {
			continue
		}
		if shown := p.Describe(func(english string) string { return english }); !shown.Local && !slices.Contains(names, shown.Name) {
			names = append(names, shown.Name)
		}
	}
	return names
}

// assistantsOf returns the assistants of a tenant, by name.
func (c Config) assistantsOf(tenant string) (items []*pb.AssistantItem) {
	for _, name := range slices.Sorted(maps.Keys(c.Assistants)) {
		if a := c.Assistants[name]; a.Serves(tenant) {
			items = append(items, a.Item(name))
		}
	}
	return items
}

func (c Config) checkAssistants(k *checker) {
	for _, name := range slices.Sorted(maps.Keys(c.Assistants)) {
		k.lines("assistants."+name+".", c.Assistants[name].Validate(name))
		for _, tenant := range c.Assistants[name].Tenants {
			if _, ok := c.Tenants[tenant]; !ok {
				k.refuse("assistants.%s.tenants has %q, which is no tenant", name, tenant)
			}
		}
	}
}
