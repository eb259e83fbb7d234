package polls

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxListed limits the polls per request. A poll takes at most 6 KB, so the response fits in a 256 KiB
// frame even as JSON.
const maxListed = 16

func list(v *entity.View, req *pb.ListPollsRequest) (*pb.ListPollsResponse, error) {
	if len(req.Seqs) > maxListed {
		return nil, entity.ErrTooManyItems.With("seqs", maxListed)
	}
	reader := conversation.NewReader(v, v.Caller())
	visits := reader.Member() == nil && reader.CanVisit()
	me, scope, err := conversation.RequireReaderOrVisitor(v)
	resp := &pb.ListPollsResponse{}
	items := entity.Each(v, req.Seqs, func(seq uint64) *pb.PollItem {
		switch poll, ok := polls.Get(v, pb.PollKey{Seq: seq}); {
		case !ok:
		case visits && isPublic(v, reader, seq):
			return show(v, cmp.Or(me, &pb.Member{}), entity.FullScope, seq, poll)
		case err == nil && scope.Allows(seq):
			return show(v, me, scope, seq, poll)
		}
		return nil
	})
	resp.Polls = slices.DeleteFunc(items, func(item *pb.PollItem) bool { return item == nil })
	if len(resp.Polls) == 0 && err != nil { // Do not reveal to a visitor that the page exists.
		return nil, err
	}
	return resp, nil
}

// isPublic reports whether the poll is a public post that reader can see. Access as the post's author is
// not enough.
func isPublic(v *entity.View, reader *conversation.Reader, seq uint64) bool {
	row, _ := conversation.PostSettings.Get(v, pb.PostSettingsKey{Seq: seq})
	post := v.Event(seq)
	return row.GetKind() == pb.Readers_PUBLIC && post != nil && reader.CanRead(post)
}

// show returns a poll as me sees it. Current members always see the latest result. Former members see the
// result only if it has not changed since they left.
func show(v *entity.View, me *pb.Member, scope entity.ReadScope, seq uint64, poll *pb.Poll) *pb.PollItem {
	mine, voted := votes.Get(v, pb.PollVoteKey{Seq: seq, Member: me.Number})
	item := &pb.PollItem{
		Seq: seq, Options: poll.Options, Anonymous: poll.Anonymous, Multiple: poll.Multiple, Quiz: poll.Quiz != nil,
		ClosesAt: poll.ClosesAt, Mine: mine.GetOptions(),
	}
	tally, _ := tallies.Get(v, pb.PollTallyKey{Seq: seq})
	if me.Role != pb.Role_ROLE_UNSPECIFIED || scope.Covers(tally.Seq) {
		item.Result = proto.CloneOf(tally.Result)
		item.Result.Closed = isClosed(poll, tally.Result, v.Now())
	}
	if voted || item.Result.GetClosed() || poll.Bot != 0 && poll.Bot == me.Number {
		item.Solution = poll.Quiz
	}
	return item
}

// voters pages by member number, which is the order in which members first joined.
func voters(v *entity.View, req *pb.PollVotersRequest) (*pb.PollVotersResponse, error) {
	me, err := requireMember(v)
	if err != nil {
		return nil, err
	}
	_, poll, err := find(v, req.Seq)
	switch {
	case err != nil:
		return nil, err
	case poll.Anonymous:
		return nil, errPollAnonymous
	case !conversation.SeesMembers(v, me):
		return nil, conversation.ErrSubscribersHidden
	}
	from, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	page := pb.PollVoteKey{Seq: req.Seq, Member: uint32(from)}
	resp := &pb.PollVotersResponse{}
	last := uint32(0)
	looked := 0
	reader := conversation.NewReader(v, v.Caller())
	rows := votes.ScanAfter(v, pb.PollVoteBySeq(req.Seq), page)
	entity.Prefetch2(v, rows, limit, func(key pb.PollVoteKey, _ *pb.PollVote) { reader.PrefetchUser(conversation.Name(v, key.Member)) })
	for key, vote := range rows {
		looked++
		if looked > limit || reader.BudgetExhausted() {
			resp.Cursor = entity.Cursor(uint64(last))
			break
		}
		last = key.Member
		if id := conversation.Name(v, last); (req.Option == 0 || slices.Contains(vote.Options, req.Option)) && reader.CanSeeUser(id) {
			resp.Voters = append(resp.Voters, &pb.PollVoter{UserId: id, Options: vote.Options})
		}
	}
	return resp, nil
}

// check verifies each poll's tally against its votes.
func check(v *entity.View, report func(sentence string)) {
	recounted := map[uint64]*pb.PollResult{}
	for key, poll := range polls.Scan(v, nil) {
		recounted[key.Seq] = &pb.PollResult{Votes: make([]uint32, len(poll.Options))}
	}
	for key, vote := range votes.Scan(v, nil) {
		r, ok := recounted[key.Seq]
		if !ok {
			report("votes exist for a missing poll")
			return
		}
		count(r, vote.Options, 1)
	}
	for key, tally := range tallies.Scan(v, nil) {
		r := recounted[key.Seq]
		if r.GetVoters() != tally.Result.Voters || !slices.Equal(r.GetVotes(), tally.Result.Votes) {
			report("a poll's tally does not match its votes")
			return
		}
	}
}
