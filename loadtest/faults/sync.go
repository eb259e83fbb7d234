package main

import (
	"fmt"
	"maps"
	"slices"

	"kith.example/actors/pb"
)

// A syncer checks that Dialogs.Sync misses nothing, for a user with groups in all replica sets.
type syncer struct {
	httpUser
	groups       []uint64
	latest       map[uint64]uint64 // the seq of each group's last message
	beforeSplits []syncPoint
	checked      int // tokens
}

// A syncPoint is a sync token, with the seq of each group's last message when the token was issued.
type syncPoint struct {
	token string
	seqs  map[uint64]uint64
}

func (tb *testbed) newSyncer() *syncer {
	s := &syncer{httpUser: tb.newUser("syncer"), latest: map[uint64]uint64{}}
	for range chatsPerSet * *setCount {
		group, seq := s.createGroup()
		s.groups = append(s.groups, group)
		s.latest[group] = seq
	}
	return s
}

// mark gets a token, and then writes to half of the groups. Since check writes to the other half, some groups
// change only before a split or a fault, and some only after it.
func (s *syncer) mark() syncPoint {
	token, _ := s.sync("")
	p := syncPoint{token, maps.Clone(s.latest)}
	s.write(s.groups[:len(s.groups)/2])
	return p
}

// check syncs from each of the points, and from before each split. It fails if a message is missing.
func (s *syncer) check(points ...syncPoint) {
	s.write(s.groups[len(s.groups)/2:])
	for _, p := range slices.Concat(points, s.beforeSplits) {
		_, dialogs := s.sync(p.token)
		for _, group := range s.groups {
			first := p.seqs[group] + 1
			events := dialogs[group].GetEvents()
			if dialogs[group].GetMore() { // The response says that it omits older events.
				first = s.latest[group]
			}
			for seq := first; seq <= s.latest[group]; seq++ {
				if !slices.ContainsFunc(events, func(e *pb.Event) bool { return e.Seq == seq }) {
					s.testbed.must(fmt.Errorf("a sync with token %s missed message %d of conversation %d", p.token, seq, group))
				}
			}
		}
		s.checked++
	}
}

func (s *syncer) write(groups []uint64) {
	for _, group := range groups {
		resp := &pb.SendResponse{}
		s.mustCall("Messages.Send", sendRequest(group, fmt.Sprint("after-", s.latest[group])), resp)
		s.latest[group] = resp.Seq
	}
}

// sync reads all pages since token. It returns the next token, and the changed dialogs by conversation.
func (s *syncer) sync(token string) (string, map[uint64]*pb.SyncedDialog) {
	dialogs := map[uint64]*pb.SyncedDialog{}
	for more := true; more; {
		page := &pb.SyncResponse{}
		s.mustCall("Dialogs.Sync", &pb.SyncRequest{Token: token}, page)
		if page.Reset_ && token != "" {
			s.testbed.must(fmt.Errorf("the sync token %s was not recognized", token))
		}
		for _, d := range page.Dialogs {
			dialogs[d.Dialog.ConversationId] = d
		}
		token = page.Token
		more = page.More
	}
	return token, dialogs
}
