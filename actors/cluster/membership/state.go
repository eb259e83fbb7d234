package membership

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/storage"
)

// State lists the members of a replica set. It is one row of the store, which a log entry replaces
// as a whole.
type State struct {
	Cluster     uint64             `json:"cluster"`            // the store's incarnation; a restored store no longer matches
	Replaces    uint64             `json:"replaces,omitempty"` // ID of the cluster that this one was recovered from
	Contract    uint32             `json:"contract"`           // the minimum entity.Contract required of members
	Region      string             `json:"region,omitempty"`   // the leader's region
	Members     []Member           `json:"members"`
	Removed     []uint64           `json:"removed,omitempty"` // IDs of the last maxRemoved removed members
	Invitations []InvitationRecord `json:"invitations,omitempty"`
	GatewayKeys []GatewayKey       `json:"gateway_keys,omitempty"`

	Shards entity.ShardRange `json:"shards"`
	Sets   []Set             `json:"sets,omitempty"`  // all sets, as far as this one knows; nil before the first split
	Split  *Split            `json:"split,omitempty"` // set while a split is unfinished
	Moved  []uint64          `json:"moved,omitempty"` // IDs of the former members that a split put into another set

	// RolledBack is set from the set's recovery or restore until the erasures have been applied again.
	RolledBack bool   `json:"rolled_back,omitempty"`
	Backup     string `json:"backup,omitempty"` // the ID of the restored backup; cleared with RolledBack
}

// Member describes one node. Its ID is tied to the data directory: a node that restarts with an empty
// directory has lost its Raft votes and log, so it must join as a new member.
type Member struct {
	ID    uint64 `json:"id"`
	Name  string `json:"name"`
	Addr  string `json:"addr"`
	Voter bool   `json:"voter"`
}

// InvitationRecord is the stored form of an invitation.
type InvitationRecord struct {
	// Hash is the SHA-256 of the secret. Once a machine has fetched the configuration, the hashes of its name and
	// its identity follow (see InvitationHash). Older nodes would drop a separate field, and accept any machine.
	Hash   []byte    `json:"hash"`
	Until  time.Time `json:"until"`
	UsedBy uint64    `json:"used_by,omitempty"` // the node that used the invitation, which may retry its join
}

const (
	// maxRemoved is the number of removed members that are remembered, so that they can be notified if
	// they reconnect. Raft simply ignores members removed earlier.
	maxRemoved = 256
	// MaxInvitations limits the number of unexpired invitations.
	MaxInvitations = 64
)

// Names of the rows that store the membership and the last applied entry.
const StateRow, AppliedRow = "roster", "applied"

// Read returns a store's membership and last applied entry. The membership is nil if the store
// does not belong to a cluster.
func Read(rows entity.Reader, incarnation uint64) (*State, raft.EntryID, error) {
	text, err := entity.ReadClusterRow(rows, StateRow)
	place, placeErr := entity.ReadClusterRow(rows, AppliedRow)
	if err = errors.Join(err, placeErr); err != nil || text == nil {
		return nil, raft.EntryID{}, err
	}
	r, err := Decode(text)
	if err != nil || len(place) != 16 {
		return nil, raft.EntryID{}, errors.New("the store's cluster metadata is corrupted")
	}
	if r.Cluster != incarnation {
		return nil, raft.EntryID{}, nil
	}
	return r, raft.EntryID{Index: binary.BigEndian.Uint64(place), Term: binary.BigEndian.Uint64(place[8:])}, nil
}

// ReadStored returns a store's membership, even if it is from before a restore, or nil.
func ReadStored(rows entity.Reader) (*State, error) {
	text, err := entity.ReadClusterRow(rows, StateRow)
	if err != nil {
		return nil, err
	}
	return Decode(text)
}

// AppliedWrite returns the write that records the last applied entry.
func AppliedWrite(p raft.EntryID) entity.Write {
	return entity.ClusterRow(AppliedRow, binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, p.Index), p.Term))
}

// Text returns the stored form of r.
func (r *State) Text() []byte {
	text, _ := json.Marshal(r) // Encoding this type cannot fail.
	return text
}

// SetsOnly returns the text of a membership that has only r.Sets, or nil if there is one set.
func (r *State) SetsOnly() []byte {
	if r.Sets == nil {
		return nil
	}
	return (&State{Sets: r.Sets}).Text()
}

// InOtherSet returns the node with a name in another replica set, and that set's ID. The node is nil if there is none.
func (r *State) InOtherSet(name string) (*Member, uint16) {
	for _, s := range r.Sets {
		if i := slices.IndexFunc(s.Members, func(m Member) bool { return m.Name == name }); i >= 0 && s.Shards != r.Shards {
			return &s.Members[i], s.Shards.First
		}
	}
	return nil, 0
}

// Clone returns a copy that the caller may change, except for the contents of Sets and Split.
func (r *State) Clone() *State {
	next := *r
	next.Members = slices.Clone(r.Members)
	next.Removed = slices.Clone(r.Removed)
	next.Moved = slices.Clone(r.Moved)
	next.Invitations = slices.Clone(r.Invitations)
	next.GatewayKeys = slices.Clone(r.GatewayKeys)
	return &next
}

// find returns the first matching member, or nil.
func (r *State) find(is func(Member) bool) *Member {
	if i := slices.IndexFunc(r.Members, is); i >= 0 {
		return &r.Members[i]
	}
	return nil
}

// ByID returns the member with an ID, or nil.
func (r *State) ByID(id uint64) *Member {
	return r.find(func(m Member) bool { return m.ID == id })
}

// ByName returns the member with a name, or nil.
func (r *State) ByName(name string) *Member {
	return r.find(func(m Member) bool { return m.Name == name })
}

// IDs returns the IDs of the voters, or of the learners if voters is false.
func (r *State) IDs(voters bool) (ids []uint64) {
	for _, m := range r.Members {
		if m.Voter == voters {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// QuorumMargin returns the number of matching voters minus the quorum size. A negative result means that they do
// not form a quorum.
func (r *State) QuorumMargin(is func(id uint64) bool) int {
	voters := r.IDs(true)
	majority := len(voters)/2 + 1
	return len(slices.DeleteFunc(voters, func(id uint64) bool { return !is(id) })) - majority
}

// Without returns a copy in which a member is removed.
func (r *State) Without(id uint64) *State {
	next := r.Clone()
	next.Members = slices.DeleteFunc(next.Members, func(m Member) bool { return m.ID == id })
	next.Removed = append(next.Removed[max(0, len(next.Removed)+1-maxRemoved):], id)
	return next
}

// Decode decodes a membership from JSON. It returns nil if text is empty.
func Decode(text []byte) (*State, error) {
	if len(text) == 0 {
		return nil, nil
	}
	r := &State{Shards: entity.AllShards}
	return r, json.Unmarshal(text, r)
}

// GatewayKey is the stored form of a gateway's invitation.
type GatewayKey struct {
	Pin     []byte    `json:"pin"`
	Created time.Time `json:"created"`
}

// ID returns the short name under which operators see the key.
func (k GatewayKey) ID() string { return hex.EncodeToString(k.Pin[:4]) }

// GatewayKey returns the key with the given pin, or nil.
func (r *State) FindGatewayKey(pin transport.KeyPin) *GatewayKey {
	if i := slices.IndexFunc(r.GatewayKeys, func(k GatewayKey) bool { return slices.Equal(k.Pin, pin[:]) }); i >= 0 {
		return &r.GatewayKeys[i]
	}
	return nil
}

// BootstrapStore marks db as the initial snapshot of a one-node Raft group.
func BootstrapStore(db *storage.DB, first Member, replaces uint64) error {
	first.Voter = true
	r := &State{Cluster: db.Incarnation(), Replaces: replaces, Contract: entity.Contract, Members: []Member{first}, Shards: entity.AllShards}
	return db.Commit([]entity.Write{entity.ClusterRow(StateRow, r.Text()), AppliedWrite(raft.First)})
}

// IsLeaving reports whether a learner belongs to the new set of an unfinished split. The old set keeps it as
// a member, because it may not have received the split's entry yet.
func (r *State) IsLeaving(id uint64) bool {
	return r.Split != nil && r.Split.Shards != r.Shards && slices.Contains(r.Split.Members, id)
}
