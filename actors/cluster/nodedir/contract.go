package nodedir

import (
	"encoding/binary"
	"fmt"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/entity"
	"kith.example/storage"
)

// contractRow is the name of the row with a single server's contract. The store's identity file has it too, but the
// log of a continuous backup carries only rows.
const contractRow = "contract"

// AdoptContract raises a store's contract to that of its rows, which is higher if the log of a later build has been
// replayed into it. It returns storage.ErrNewer if this build does not support that contract.
func AdoptContract(db *storage.DB) (contract uint32, err error) {
	row, err := entity.ReadClusterRow(db, contractRow)
	if err != nil {
		return 0, err
	}
	if len(row) == 4 {
		contract = binary.BigEndian.Uint32(row)
	}
	if r, err := membership.ReadStored(db); err == nil && r != nil { // Other checks report a corrupt membership.
		contract = max(contract, r.Contract)
	}
	if contract > entity.Contract {
		return 0, fmt.Errorf("%w (it has contract %d, and this version supports %d)", storage.ErrNewer, contract, entity.Contract)
	}
	return contract, db.RaiseContract(contract)
}

// RecordContract marks the store of a single server as one that this build writes to.
func RecordContract(db *storage.DB) error {
	stored, err := AdoptContract(db)
	if err != nil || stored == entity.Contract {
		return err
	}
	if err := db.RaiseContract(entity.Contract); err != nil {
		return err
	}
	return db.Commit([]entity.Write{entity.ClusterRow(contractRow, binary.BigEndian.AppendUint32(nil, entity.Contract))})
}

// StoredShards returns the shards that a store or a checkpoint owns.
func StoredShards(rows entity.Reader) (entity.ShardRange, error) {
	r, err := membership.ReadStored(rows)
	if err != nil || r == nil {
		return entity.AllShards, err
	}
	return r.Shards, nil
}
