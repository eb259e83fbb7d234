package cluster

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"kith/actors/cluster/raft"
	"kith/actors/entity"
)

// membership lists the members of a cluster. It is one row of the store, which a log entry replaces
// as a whole.
type membership struct {
	Cluster     uint64             `json:"cluster"`            // the incarnation of the store; a restored one has another, and no cluster
	Replaces    uint64             `json:"replaces,omitempty"` // the cluster from which it was recovered
	Contract    uint32             `json:"contract"`           // the lowest entity.Contract that a member may have
	Members     []member           `json:"members"`
	Removed     []uint64           `json:"removed,omitempty"` // the last maxRemoved
	Invitations []invitationRecord `json:"invitations,omitempty"`
}

// A member is a data folder: one that comes back empty is another member, because it has forgotten what it has promised.
type member struct {
	ID    uint64 `json:"id"`
	Name  string `json:"name"`
	Addr  string `json:"addr"`
	Voter bool   `json:"voter"`
}

// invitationRecord is the stored form of an invitation.
type invitationRecord struct {
	Hash   []byte    `json:"hash"` // of its secret
	Until  time.Time `json:"until"`
	UsedBy uint64    `json:"used_by,omitempty"` // who may use it again, after a join that was interrupted
}

const (
	// maxMembers bounds a cluster, because the leader sends everything to each of them.
	maxMembers = 16
	// maxRemoved bounds the members who are told that they were removed. Raft ignores older ones.
	maxRemoved = 256
	// maxInvitations bounds those that have not expired.
	maxInvitations = 64
)

// The names of the cluster's rows.
const membershipRow, appliedRow = "roster", "applied"

// readMembership returns the membership of a store and the last entry that it has, or nil if the store is in no cluster.
func readMembership(rows entity.Reader, incarnation uint64) (*membership, raft.EntryID, error) {
	text, err := entity.ReadClusterRow(rows, membershipRow)
	place, placeErr := entity.ReadClusterRow(rows, appliedRow)
	if err = errors.Join(err, placeErr); err != nil || text == nil {
		return nil, raft.EntryID{}, err
	}
	r, err := decodeMembership(text)
	if err != nil || len(place) != 16 {
		return nil, raft.EntryID{}, errors.New("the store's rows about its cluster are damaged")
	}
	if r.Cluster != incarnation {
		return nil, raft.EntryID{}, nil
	}
	return r, raft.EntryID{Index: binary.BigEndian.Uint64(place), Term: binary.BigEndian.Uint64(place[8:])}, nil
}

func appliedWrite(p raft.EntryID) entity.Write {
	return entity.ClusterRow(appliedRow, binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, p.Index), p.Term))
}

func (r *membership) text() []byte {
	text, _ := json.Marshal(r) // It cannot fail.
	return text
}

func (r *membership) clone() *membership {
	return &membership{r.Cluster, r.Replaces, r.Contract, slices.Clone(r.Members), slices.Clone(r.Removed), slices.Clone(r.Invitations)}
}

// find returns a member, or nil.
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

// ids returns the members with a vote, or those without.
func (r *membership) ids(voters bool) (ids []uint64) {
	for _, m := range r.Members {
		if m.Voter == voters {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// spare returns by how many the voters of whom something is true are more than a majority; negative: they are none.
func (r *membership) spare(is func(id uint64) bool) int {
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

// decodeMembership returns nil for no text.
func decodeMembership(text []byte) (*membership, error) {
	if len(text) == 0 {
		return nil, nil
	}
	r := &membership{}
	return r, json.Unmarshal(text, r)
}
