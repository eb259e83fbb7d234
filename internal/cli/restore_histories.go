package cli

import (
	"context"
	"maps"
	"slices"

	"kith.example/actors/entity"
	"kith.example/internal/backup"
	"kith.example/internal/server"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

// laterHistories returns the newest checkpoint of each history that the server began after the backup, oldest first.
func (p *restorePoint) laterHistories() (all []backup.Info) {
	b := p.backup
	for _, other := range slices.Backward(p.all) {
		isLater := other.Store == b.Store && other.History != b.History && other.At.After(b.At)
		i := slices.IndexFunc(all, func(known backup.Info) bool { return known.History == other.History })
		switch {
		case i >= 0:
			all[i] = other
		case isLater:
			all = append(all, other)
		}
	}
	return all
}

// laterRevocations returns the revocations for some shards in the logs of laterHistories. db has the restored state, which is at reached.
func (r *rollForward) laterRevocations(ctx context.Context, db *storage.DB, holders keyring.Holders, shards entity.ShardRange, reached backup.Position) ([][]byte, error) {
	registry, err := server.RegistryOf(db)
	if err != nil {
		return nil, err
	}
	var found [][]byte
	for _, later := range r.laterHistories() {
		// Unless a history has inherited the whole restored state, it has given some seqs to other messages.
		sharesSeqs := len(r.backup.Revisions) == 1 && reached.Revision <= later.Ancestors[r.backup.History]
		for _, set := range slices.Sorted(maps.Keys(later.Revisions)) {
			replay := backup.Replay{Log: r.repo.LogOf(later), Set: set, DB: db, Holders: holders, Scratch: r.scratch}
			lines, err := replay.AllRevocations(ctx)
			if err != nil {
				return nil, err
			}
			for _, line := range lines {
				call, err := registry.DecodeRevocation(line)
				if err != nil {
					return nil, err
				}
				if shards.Has(call.To.Shard()) && (sharesSeqs || !entity.HasUncheckedSeqs(call)) {
					found = append(found, line)
				}
			}
		}
	}
	return found, nil
}
