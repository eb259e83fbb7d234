package config

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/internal/legal/processors"
)

// ClusterSettings returns the cluster settings, including this node's region.
func (c Config) ClusterSettings() membership.Settings {
	c.Cluster.Region = c.Region
	return c.Cluster
}

// CheckRegion returns an error with one line for each of a tenant's processors that the server's region
// does not allow. It returns nil if no region is set.
func (c Config) CheckRegion(tenant string) error {
	if c.Region == "" {
		return nil
	}
	var k checker
	needsConsent := user.AskCrossBorder.Of(new(c.Tenants[tenant].Policy))
	for _, p := range c.Parties(tenant) {
		key := "processors." + p.ID
		if !slices.Contains(c.sharedProcessors(), p.ID) {
			key = "tenants." + tenant + "." + key
		}
		switch {
		case p.Region == c.Region:
		case p.Region == "":
			k.refuse("%s.region is missing; the server's region is %q, so every external data processor must declare its own", key, c.Region)
		case p.Use == processors.Storage || p.Use == processors.Backups:
			k.refuse("%s.region is %q; use a bucket in the server's region, %q", key, p.Region, c.Region)
		case p.TransferBasis == "":
			k.refuse("%s.region is %q, but the server's region is %q; use a processor in that region, or set %[1]s.transfer_basis", key, p.Region, c.Region)
		case needsConsent && purposeOf(p) == "":
			k.refuse("%s.region is %q, but tenant %s has cross_border_consent, and users cannot opt out of this processor; use one in %q",
				key, p.Region, tenant, c.Region)
		}
	}
	return errors.Join(k.errs...)
}

// Transfers returns a tenant's processors that are outside the server's region.
func (c Config) Transfers(tenant string) (all []policy.Transfer) {
	for _, p := range c.Parties(tenant) {
		if p.IsOutside(c.Region) {
			all = append(all, policy.Transfer{
				Service: p.Use.Title(), Recipient: p.Identity(), Region: p.Region, Basis: p.TransferBasis, Purpose: purposeOf(p),
			})
		}
	}
	return all
}

// purposeOf returns the consent purpose under which p receives data, or "" if users cannot opt out of it.
func purposeOf(p processors.Party) string {
	switch p.Use {
	case processors.Translator:
		return "translation"
	case processors.Transcriber:
		return "transcription"
	case processors.MCPServer:
		return "assistants"
	case processors.WebPush, processors.Push, processors.PushWebhook:
		return "push"
	}
	if strings.HasPrefix(p.ID, assistantPrefix) {
		return "assistants"
	}
	return ""
}

// sharedProcessors returns the IDs of the processors that are the same for all tenants.
func (c Config) sharedProcessors() []string {
	ids := []string{"files", "backups", "map", "gifs", "livekit", "push_web", "push_fcm", "push_apns", "bot_payments"}
	for _, name := range slices.Sorted(maps.Keys(c.Assistants)) {
		ids = append(ids, assistantPrefix+name)
	}
	return ids
}

// checkRegions validates the server's region, the shared processors and the regions of all tenants'
// processors.
func (c Config) checkRegions(k *checker) {
	k.lines("", processors.Label{Region: c.Region}.Validate())
	for _, id := range slices.Sorted(maps.Keys(c.Processors)) {
		k.lines("processors."+id+".", c.Processors[id].Validate())
		if !slices.Contains(c.sharedProcessors(), id) {
			k.refuse("processors.%s is not shared by all tenants; use tenants.NAME.processors.%[1]s, or one of the IDs %s",
				id, strings.Join(c.sharedProcessors(), ", "))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Tenants)) {
		if err := c.CheckRegion(name); err != nil {
			k.lines("", err)
			return // Every other tenant would repeat the errors of the shared processors.
		}
	}
}
