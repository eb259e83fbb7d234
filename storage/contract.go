package storage

import (
	"bytes"
	"errors"
	"fmt"

	"kith.example/storage/kv"
)

// ErrNewer is returned for a store or a backup whose rows this build could misread.
var ErrNewer = errors.New("the store holds data from a newer version of kith; install that version, or restore a backup from before the upgrade")

// contractPrefix starts the identity file's line for the contract. Contract 1 has no such line. Its builds reject a
// file that has one, because they cannot parse it.
const contractPrefix = "contract "

// RaiseContract durably records that the store may hold rows of a contract, so that older builds refuse to open it
// and its checkpoints. Call it before such rows are written. It never lowers the contract.
func (d *DB) RaiseContract(contract uint32) error {
	d.files.mu.Lock()
	raises := contract > max(1, d.files.id.contract)
	if raises {
		d.files.id.contract = contract
	}
	d.files.mu.Unlock()
	if !raises || d.cfg.ReadOnly {
		return nil
	}
	if err := d.files.persist(); err != nil {
		return fmt.Errorf("record the store's contract: %w", err)
	}
	return nil
}

// contract returns the value of the last RaiseContract, or 0.
func (d *DB) contract() uint32 {
	d.files.mu.Lock()
	defer d.files.mu.Unlock()
	return d.files.id.contract
}

// cutContract removes the contract's line from the start of an identity file's body. It returns ErrNewer if this build
// does not support the contract, whatever the other lines are.
func cutContract(body []byte) (contract uint32, rest []byte, err error) {
	if !bytes.HasPrefix(body, []byte(contractPrefix)) {
		return 0, body, nil
	}
	line, rest, _ := bytes.Cut(body, []byte("\n"))
	if _, err := fmt.Sscan(string(line[len(contractPrefix):]), &contract); err != nil {
		return 0, nil, fmt.Errorf("%w: the %s file has an invalid contract: %w", ErrVersion, identityFile, err)
	}
	if contract > kv.Contract {
		return 0, nil, fmt.Errorf("%w (it has contract %d, and this version supports %d)", ErrNewer, contract, kv.Contract)
	}
	return contract, rest, nil
}
