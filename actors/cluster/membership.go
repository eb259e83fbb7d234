package cluster

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
)

// membership lists the members of a replica set. It is one row of the store, which a log entry replaces
// as a whole.
type membership struct {
	Cluster     uint64             `json:"cluster"`            // the store's incarnation; a restored store no longer matches
	Replaces    uint64             `json:"replaces,omitempty"` // ID of the cluster that this one was recovered from
	Contract    uint32             `json:"contract"`           // the minimum entity.Contract required of members
	Region      string             `json:"region,omitempty"`   // the leader's region
	Members     []member           `json:"members"`
	Removed     []uint64           `json:"removed,omitempty"` // IDs of the last maxRemoved removed members
	Invitations []invitationRecord `json:"invitations,omitempty"`
	GatewayKeys []gatewayKey       `json:"gateway_keys,omitempty"`

	Shards entity.ShardRange `json:"shards"`
	Sets   []setRecord       `json:"sets,omitempty"`  // all sets, as far as this one knows; nil before the first split
	Split  *splitRecord      `json:"split,omitempty"` // set while a split is unfinished
	Moved  []uint64          `json:"moved,omitempty"` // IDs of the former members that a split put into another set

	// RolledBack is set from the set's recovery or restore until the erasures have been applied again.
	RolledBack bool   `json:"rolled_back,omitempty"`
	Backup     string `json:"backup,omitempty"` // the ID of the restored backup; cleared with RolledBack
}

// member describes one node. Its ID is tied to the data directory: a node that restarts with an empty
// directory has lost its Raft votes and log, so it must join as a new member.
type member struct {
	ID    uint64 `json:"id"`
	Name  string `json:"name"`
	Addr  string `json:"addr"`
	Voter bool   `json:"voter"`
}

// invitationRecord is the stored form of an invitation.
type invitationRecord struct {
	// Hash is the SHA-256 of the secret. Once a machine has fetched the configuration, the hashes of its name and
	// its identity follow (see invitationHash). Older nodes would drop a separate field, and accept any machine.
	Hash   []byte    `json:"hash"`
	Until  time.Time `json:"until"`
	UsedBy uint64    `json:"used_by,omitempty"` // the node that used the invitation, which may retry its join
}

const (
	// maxMembers limits the size of a replica set, because the leader sends every entry to every member.
	maxMembers = 16
	// maxRemoved is the number of removed members that are remembered, so that they can be notified if
	// they reconnect. Raft simply ignores members removed earlier.
	maxRemoved = 256
	// maxInvitations limits the number of unexpired invitations.
	maxInvitations = 64
)

// Names of the rows that store the membership and the last applied entry.
const membershipRow, appliedRow = "roster", "applied"

// readMembership returns a store's membership and last applied entry. The membership is nil if the store
// does not belong to a cluster.
func readMembership(rows entity.Reader, incarnation uint64) (*membership, raft.EntryID, error) {
	text, err := entity.ReadClusterRow(rows, membershipRow)
	place, placeErr := entity.ReadClusterRow(rows, appliedRow)
	if err = errors.Join(err, placeErr); err != nil || text == nil {
		return nil, raft.EntryID{}, err
	}
	r, err := decodeMembership(text)
	if err != nil || len(place) != 16 {
		return nil, raft.EntryID{}, errors.New("the store's cluster metadata is corrupted")
	}
	if r.Cluster != incarnation {
		return nil, raft.EntryID{}, nil
	}
	return r, raft.EntryID{Index: binary.BigEndian.Uint64(place), Term: binary.BigEndian.Uint64(place[8:])}, nil
}

// readStoredMembership returns a store's membership, even if it is from before a restore, or nil.
func readStoredMembership(rows entity.Reader) (*membership, error) {
	text, err := entity.ReadClusterRow(rows, membershipRow)
	if err != nil {
		return nil, err
	}
	return decodeMembership(text)
}

func appliedWrite(p raft.EntryID) entity.Write {
	return entity.ClusterRow(appliedRow, binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, p.Index), p.Term))
}

func (r *membership) text() []byte {
	text, _ := json.Marshal(r) // Encoding this type cannot fail.
	return text
}

// setsOnly returns the text of a membership that has only r.Sets, or nil if there is one set.
func (r *membership) setsOnly() []byte {
	if r.Sets == nil {
		return nil
	}
	return (&membership{Sets: r.Sets}).text()
}

// inOtherSet returns the node with a name in another replica set, and that set's ID. The node is nil if there is none.
func (r *membership) inOtherSet(name string) (*member, uint16) {
	for _, s := range r.Sets {
		if i := slices.IndexFunc(s.Members, func(m member) bool { return m.Name == name }); i >= 0 && s.Shards != r.Shards {
			return &s.Members[i], s.Shards.First
		}
	}
	return nil, 0
}

func (r *membership) clone() *membership {
	next := *r
	next.Members = slices.Clone(r.Members)
	next.Removed = slices.Clone(r.Removed)
	next.Moved = slices.Clone(r.Moved)
	next.Invitations = slices.Clone(r.Invitations)
	next.GatewayKeys = slices.Clone(r.GatewayKeys)
	return &next
}

// find returns the first matching member, or nil.
func (r *membership) find(is func(member) bool) *member {
	if i := slices.IndexFunc(r.Members, is); i >= 0 {
		return &r.Members[i]
	}
	return nil
}

func (r *membership) byID(id uint64) *member {
	return r.find(func(m member) bool { return m.ID == id })
}

func (r *membership) byName(name string) *member {
	return r.find(func(m member) bool { return m.Name == name })
}

// ids returns the IDs of the voters, or of the learners if voters is false.
func (r *membership) ids(voters bool) (ids []uint64) {
	for _, m := range r.Members {
		if m.Voter == voters {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// quorumMargin returns the number of matching voters minus the quorum size. A negative result means that they do
// not form a quorum.
func (r *membership) quorumMargin(is func(id uint64) bool) int {
	voters := r.ids(true)
	majority := len(voters)/2 + 1
	return len(slices.DeleteFunc(voters, func(id uint64) bool { return !is(id) })) - majority
}

func (r *membership) without(id uint64) *membership {
	next := r.clone()
	next.Members = slices.DeleteFunc(next.Members, func(m member) bool { return m.ID == id })
	next.Removed = append(next.Removed[max(0, len(next.Removed)+1-maxRemoved):], id)
	return next
}

// decodeMembership decodes a membership from JSON. It returns nil if text is empty.
func decodeMembership(text []byte) (*membership, error) {
	if len(text) == 0 {
		return nil, nil
	}
	r := &membership{Shards: entity.AllShards}
	return r, json.Unmarshal(text, r)
}
