package features_test

import (
	"encoding/binary"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/test/sim"
)

// These are the tables of actors/conversation and actors/user that the test damages.
const (
	memberTable      = 0x10
	numberTable      = 0x11
	infoTable        = 0x12
	hiddenTable      = 0x13
	presentTable     = 0x14
	hiddenCountTable = 0x15
	accountTable     = 0x28
)

// rowKey returns the key of an entity's row in a table with a small number.
func rowKey(ref entity.Ref, table byte, k entity.Key) []byte {
	key := entity.Key(binary.BigEndian.AppendUint16(nil, ref.Shard())).U32(uint32(ref.Tenant))
	key = append(key, byte(ref.Kind)).U64(ref.ID)
	return append(append(key, table), k...)
}

// A verifyFixture is a store with a group of alice, bob and carol. carol has left, and bob has
// deleted a message for themselves.
type verifyFixture struct {
	*testing.T
	rows *sim.Model
	reg  *entity.Registry
	team entity.Ref
}

func newVerifyFixture(t *testing.T) verifyFixture {
	s := newServer(t)
	alice := caller(1, "alice")
	bob := caller(1, "bob")
	carol := caller(1, "carol")
	team := s.CreateGroup(alice)
	for _, c := range []entity.Caller{bob, carol} {
		do[*pb.JoinResponse](s, c, "Groups.Join", &pb.JoinRequest{ConversationId: team})
	}
	seq := s.Send(alice, team, "hello")
	do[*pb.DeleteResponse](s, bob, "Messages.Delete", &pb.DeleteRequest{ConversationId: team, Seqs: []uint64{seq}})
	do[*pb.LeaveResponse](s, carol, "Groups.Leave", &pb.LeaveRequest{ConversationId: team})
	rows := s.Rows().Clone()
	rows.Commit([]entity.Write{entity.TenantRow("acme", 1, 0), entity.RevisionRow(1_000_000, entity.CommitMeta{At: time.Now()})})
	return verifyFixture{t, rows, s.Registry, entity.Conversation(1, team)}
}

// verify returns the problems that were found, one on each line.
func (r verifyFixture) verify() string {
	r.Helper()
	var found []string
	if _, err := r.reg.Verify(r.rows, func(p entity.Problem) { found = append(found, p.String()) }, nil); err != nil {
		r.Fatal(err)
	}
	return strings.Join(found, "\n")
}

// changeRow changes a row of the group.
func changeRow[T any, M interface {
	*T
	proto.Message
}](r verifyFixture, table byte, k entity.Key, how func(M)) {
	r.Helper()
	key := rowKey(r.team, table, k)
	val, ok, err := r.rows.Get(key)
	row := M(new(T))
	if err != nil || !ok || entity.Unmarshal(val, row) != nil {
		r.Fatalf("table %#x has no row %x", table, []byte(k))
	}
	how(row)
	if val, err = entity.Marshal(row); err != nil {
		r.Fatal(err)
	}
	r.rows.Commit([]entity.Write{{Key: key, Val: append([]byte{}, val...)}})
}

func (r verifyFixture) put(ref entity.Ref, table byte, k entity.Key, row proto.Message) {
	r.Helper()
	val, err := entity.Marshal(row)
	if err != nil {
		r.Fatal(err)
	}
	r.rows.Commit([]entity.Write{{Key: rowKey(ref, table, k), Val: append([]byte{}, val...)}})
}

func (r verifyFixture) drop(table byte, k entity.Key) {
	r.rows.Commit([]entity.Write{{Key: rowKey(r.team, table, k)}})
}

func TestVerify_ReportsInconsistentRows(t *testing.T) {
	t.Parallel()
	user := func(name string) entity.Key { return entity.Key{}.U64(entity.UserNumber(1, name)) }
	for _, c := range []struct {
		name   string
		damage func(r verifyFixture)
		want   string
	}{
		{"too many members", func(r verifyFixture) {
			changeRow(r, infoTable, nil, func(c *pb.Conversation) { c.Members++ })
		}, "found 2 current members, but the stored count is 3"},
		{"a number beyond the next", func(r verifyFixture) {
			changeRow(r, infoTable, nil, func(c *pb.Conversation) { c.NextNumber = 2 })
		}, "is out of range (next number is 2)"},
		{"no row that says what it is", func(r verifyFixture) { r.drop(infoTable, nil) }, "members exist, but the conversation row is missing"},
		{"a member under another's number", func(r verifyFixture) {
			changeRow(r, memberTable, user("bob"), func(m *pb.Member) { m.UserId = "bobby" })
		}, "is stored under the wrong user number"},
		{"two with a number", func(r verifyFixture) {
			changeRow(r, memberTable, user("bob"), func(m *pb.Member) { m.Number = 1 })
		}, "share member number 1"},
		{
			"a member without a name",
			func(r verifyFixture) { r.drop(numberTable, entity.Key{}.U32(2)) },
			"member 2 is missing or wrong in the member number index",
		},
		{"a name without a member", func(r verifyFixture) {
			r.put(r.team, numberTable, entity.Key{}.U32(9), &pb.MemberNumber{UserId: "nobody"})
		}, "member number 9 has no member row"},
		{"present and not", func(r verifyFixture) { r.drop(presentTable, user("bob")) }, "member 2 does not match the current member index"},
		{"present and otherwise", func(r verifyFixture) {
			changeRow(r, presentTable, user("bob"), func(p *pb.CurrentMember) { p.From += 7 })
		}, "member 2 does not match the current member index"},
		{"gone and present", func(r verifyFixture) {
			r.put(r.team, presentTable, user("carol"), &pb.CurrentMember{From: 1})
		}, "member 3 does not match the current member index"},
		{"present and never a member", func(r verifyFixture) {
			r.put(r.team, presentTable, user("eve"), &pb.CurrentMember{From: 1})
		}, "is in the current member index, but has no member row"},
		{"reading on after leaving", func(r verifyFixture) {
			changeRow(r, memberTable, user("carol"), func(m *pb.Member) { m.Readable[len(m.Readable)-1].Through = 0 })
		}, "member 3 has unsorted, overlapping or out-of-range readable ranges"},
		{"reading beyond the log", func(r verifyFixture) {
			changeRow(r, memberTable, user("carol"), func(m *pb.Member) { m.Readable[len(m.Readable)-1].Through = 99 })
		}, "member 3 has unsorted, overlapping or out-of-range readable ranges"},
		{"reading nothing", func(r verifyFixture) {
			changeRow(r, memberTable, user("carol"), func(m *pb.Member) { m.Readable = nil })
		}, "member 3 has no readable range"},
		{"a wrong count of deletions", func(r verifyFixture) {
			r.rows.Commit([]entity.Write{{Key: rowKey(r.team, hiddenTable, nil), End: rowKey(r.team, hiddenTable+1, nil)}})
		}, "is hidden by 0 members, but the stored count is 1"},
		{"deletions that nobody counted", func(r verifyFixture) {
			r.rows.Commit([]entity.Write{{Key: rowKey(r.team, hiddenCountTable, nil), End: rowKey(r.team, hiddenCountTable+1, nil)}})
		}, "is hidden by 1 members, but has no stored count"},
		{"a deletion of what is not there", func(r verifyFixture) {
			r.put(r.team, hiddenTable, entity.Key{}.U32(2).U64(99), &pb.HiddenMessage{})
		}, "member 2 hid message 99, but the member or the message does not exist"},
		{"reading from later than anybody", func(r verifyFixture) {
			changeRow(r, infoTable, nil, func(c *pb.Conversation) { c.LatestFrom = 0 })
		}, "latest_from 0"},
		{"dissolved by what was not said", func(r verifyFixture) {
			changeRow(r, infoTable, nil, func(c *pb.Conversation) { c.DissolvedAt = 99 })
		}, "dissolved at seq 99, but the log ends at"},
		{"reading on after the dissolution", func(r verifyFixture) {
			changeRow(r, infoTable, nil, func(c *pb.Conversation) { c.DissolvedAt = 2 })
		}, "has readable ranges past the dissolution"},
		{"an account of another", func(r verifyFixture) {
			r.put(entity.User(1, "bob"), accountTable, nil, &pb.Account{UserId: "mallory"})
		}, "user ID mallory does not match the entity number"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newVerifyFixture(t)
			if found := r.verify(); found != "" {
				t.Fatalf("before the damage:\n%s", found)
			}
			c.damage(r)
			if found := r.verify(); !strings.Contains(found, c.want) {
				t.Errorf("found\n%s\nwant %q", found, c.want)
			}
		})
	}
}
