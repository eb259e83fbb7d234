package server

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
)

// recordTenants writes the store's tenant names to the data directory. It runs once, before the node
// listens.
func (n *Node) recordTenants() {
	var err error
	if n.storedTenants, err = n.readTenants(); err == nil {
		err = datadir.WriteTenants(n.Config.DataDir, n.storedTenants)
	}
	if err != nil { // A damaged store or a full disk must not prevent startup.
		n.Log.Warn("failed to update the tenant list", "error", err)
	}
}

// readTenants returns the sorted names of the tenants that are configured or have data.
func (n *Node) readTenants() (names []string, err error) {
	view := n.DB.Snapshot()
	numbers, err := entity.ReadConfiguredTenants(view)
	for _, name := range slices.Sorted(maps.Keys(numbers)) {
		_, inUse := n.Config.Tenants[name]
		for shard := uint16(0); shard < entity.Shards && !inUse && err == nil; shard++ {
			err = entity.Entities(view, shard, numbers[name], nil, func(ref entity.Ref, _ []byte) bool {
				inUse = ref.Kind == pb.Kind_USER || ref.Kind == pb.Kind_CONVERSATION
				return !inUse
			})
		}
		if inUse {
			names = append(names, name)
		}
	}
	return names, errors.Join(err, view.Close())
}

// missingTenants returns an error if the store contains data for a tenant that is not configured.
// The server still starts, because removing one tenant must not stop the rest.
func (n *Node) missingTenants() error {
	if warnings := n.Config.MissingTenantWarnings(n.storedTenants); len(warnings) > 0 {
		return errors.New(strings.Join(warnings, "; "))
	}
	return nil
}

// logWarnings logs the probable mistakes in a configuration.
func (n *Node) logWarnings(cfg config.Config) {
	for _, warning := range append(cfg.Warnings(), cfg.MissingTenantWarnings(n.storedTenants)...) {
		n.Log.Warn(warning)
	}
}
