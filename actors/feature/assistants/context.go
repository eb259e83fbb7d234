package assistants

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf16"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

const (
	// maxReadBytes bounds the text that one Read returns, and maxPassageBytes that of one message in it.
	maxReadBytes, maxPassageBytes = 32 << 10, 4 << 10
	// maxLooked bounds the messages at which one Read or Talk looks, and maxPeople those whom it asks.
	maxLooked, maxPeople = 300, 100
	// maxTurns and maxTalkBytes bound the earlier talk that a model is shown.
	maxTurns, maxTalkBytes = 10, 16 << 10
)

// A said is a message that the caller may read.
type said struct {
	*entity.Event
	sent *pb.MessageSent
}

// fleeting reports whether a message is not to outlive its place: it is protected, or it or its original deletes itself.
func fleeting(v *entity.View, me *pb.Member, s said) bool {
	return conversation.Binds(v, me, s.Seq) || s.sent.AutoDeleteSeconds != 0 || s.sent.Forwarded.GetFleeting() || s.sent.Content.GetImage().GetOnce()
}

// talk leaves out questions that were edited or refused, so that nothing gets to the model past the reviewer.
func talk(v *entity.View, req *pb.TalkRequest) (*pb.TalkResponse, error) {
	me, err := conversation.RequireMember(v)
	if err != nil {
		return nil, err
	}
	e, question, err := conversation.Message(v, req.Question)
	switch {
	case err != nil:
		return nil, err
	case e.By != v.Caller().User || question.Content.GetText() == nil:
		return nil, entity.Errorf(entity.NotFound, "there is no message %d", req.Question)
	}
	asked := said{e, question}
	if conversation.Of(v).Type == pb.Conversation_GROUP {
		return &pb.TalkResponse{Question: worded(asked, ask(v, []said{asked})), ReplyTo: question.ReplyTo, Fleeting: fleeting(v, me, asked)}, nil
	}
	var forwarded, talked []said
	earlier, _ := latest(v, req.Question, 0)
	fresh := true // Only forwarded messages have come since.
	for _, s := range earlier {
		switch fresh = fresh && s.sent.Forwarded != nil; {
		case fleeting(v, me, s):
		case s.sent.Forwarded == nil:
			talked = append(talked, s)
		case fresh && len(forwarded) < maxTurns:
			forwarded = append(forwarded, s)
		}
	}
	people := ask(v, slices.Concat([]said{asked}, forwarded, talked))
	resp := &pb.TalkResponse{Question: worded(asked, people), Turns: turns(v, talked, people), Fleeting: fleeting(v, me, asked)}
	for _, s := range slices.Backward(forwarded) {
		if people.allow(s) {
			resp.Forwarded = append(resp.Forwarded, entity.Clip(worded(s, people), maxPassageBytes))
		}
	}
	return resp, nil
}

// turns pairs the answers among some messages, which come the latest first, with their questions.
func turns(v *entity.View, talked []said, people people) (all []*pb.TalkTurn) {
	room := maxTalkBytes
	for _, answer := range talked {
		label := answer.sent.Generated
		i := slices.IndexFunc(talked, func(s said) bool { return s.Seq == answer.sent.ReplyTo })
		if label == nil || label.Notice || i < 0 || talked[i].sent.Edited != 0 {
			continue
		}
		r, _ := receipts.Get(v, pb.AnswerReceiptKey{Seq: answer.Seq})
		turn := &pb.TalkTurn{Question: worded(talked[i], people), Answer: conversation.Words(answer.sent.Content), Grants: r.GetGrants(), Forwarded: r.GetForwarded()}
		if room -= len(turn.Question) + len(turn.Answer); room < 0 || len(all) == maxTurns {
			break
		}
		all = append(all, turn)
	}
	slices.Reverse(all)
	return all
}

func read(v *entity.View, req *pb.ReadPassagesRequest) (*pb.ReadPassagesResponse, error) {
	me, err := conversation.RequireReader(v)
	visits := err != nil && len(req.Seqs) > 0 && conversation.ReaderOf(v, v.Caller()).Visits()
	if err != nil && !visits {
		return nil, err
	}
	info, resp := conversation.Of(v), &pb.ReadPassagesResponse{}
	var found, loose []said
	if visits {
		found = public(v, req.Seqs)
	} else if len(req.Seqs) > 0 {
		found = chosen(v, req.Seqs)
	} else if req.Before > 0 {
		found, resp.Partial = latest(v, v.FirstSince(req.Before), req.Since)
	} else {
		found, resp.Partial = latest(v, v.Head().Seq+1, req.Since)
	}
	room := min(int(cmp.Or(req.Bytes, maxReadBytes)), maxReadBytes)
	for _, s := range found {
		if fleeting(v, me, s) || req.ForAll && s.Seq < info.LatestFrom || ungranted(v, me, s, req.Grants) {
			resp.LeftOut++
		} else if room -= min(len(conversation.Words(s.sent.Content)), maxPassageBytes); room < 0 {
			resp.Partial = true
			break
		} else {
			loose = append(loose, s)
		}
	}
	people := ask(v, loose)
	for _, s := range slices.Backward(loose) {
		if !people.allow(s) {
			resp.LeftOut++
			continue
		}
		resp.Passages = append(resp.Passages, &pb.Passage{
			Seq: s.Seq, At: s.At, From: people[s.By].GetFirstName(), Own: s.By == v.Caller().User,
			Text: entity.Clip(worded(s, people), maxPassageBytes),
		})
	}
	if _, here := conversation.Member(v, v.Caller().User); here && len(resp.Passages) > 0 { // It may have been renamed since they have left.
		resp.Name = info.Name
	}
	return resp, nil
}

// ungranted reports whether a message is an answer that rests on a grant which the question lacks: one that has ended, or that
// of somebody else, whom its authors may have allowed more.
func ungranted(v *entity.View, me *pb.Member, s said, held []uint64) bool {
	if s.sent.Generated == nil {
		return false
	}
	r, ok := receipts.Get(v, pb.AnswerReceiptKey{Seq: s.Seq})
	if !ok { // It has gone with an erased asker, unless the message is a copy or has nothing from a model.
		return s.sent.Forwarded == nil && !s.sent.Generated.Notice
	}
	return slices.ContainsFunc(r.Grants, func(id uint64) bool { return r.Asker != me.GetNumber() || !slices.Contains(held, id) })
}

// latest returns the messages with words below a seq and since a time that the caller may read, the latest first, and
// whether there are more.
func latest(v *entity.View, below uint64, since int64) (found []said, more bool) {
	reach, looked := v.Reach(v.Caller()), 0
	for _, in := range slices.Backward(reach.Intervals) {
		start := below
		if in.Through != 0 {
			start = min(below, in.Through+1)
		}
		v.MessagesBefore(start, func(e *entity.Event) bool {
			if e.Seq < in.From || e.At < since {
				return false
			}
			if looked++; looked <= maxLooked {
				found = appendVisible(found, v.Visible(e, reach))
			}
			return looked <= maxLooked
		})
	}
	return found, looked > maxLooked
}

// chosen returns those of some messages that the caller may read, the latest first.
func chosen(v *entity.View, seqs []uint64) (found []said) {
	reach := v.Reach(v.Caller())
	for _, e := range eventsAt(v, seqs) {
		found = appendVisible(found, v.Visible(e, reach))
	}
	return found
}

// public is chosen for somebody who is not a member, and so reads only public posts.
func public(v *entity.View, seqs []uint64) (found []said) {
	reader := conversation.ReaderOf(v, v.Caller())
	for _, e := range eventsAt(v, seqs) {
		if reader.Reads(e) {
			found = appendVisible(found, e)
		}
	}
	return found
}

// eventsAt returns the events with some seqs, each once and the latest first. It does not decide who may read them.
func eventsAt(v *entity.View, seqs []uint64) (events []*entity.Event) {
	for _, seq := range slices.Backward(slices.Compact(slices.Sorted(slices.Values(seqs[:min(len(seqs), maxLooked)])))) {
		if e := v.Event(seq); e != nil {
			events = append(events, e)
		}
	}
	return events
}

func appendVisible(found []said, e *entity.Event) []said {
	if e == nil {
		return found
	}
	if sent, ok := e.Body.(*pb.MessageSent); ok && conversation.Words(sent.Content) != "" {
		return append(found, said{e, sent})
	}
	return found
}

// people has what the authors of messages, and those whom they mention, allow the caller. Whoever was not asked, or
// has not answered, allows nothing.
type people map[string]*pb.AllowsShowingResponse

func ask(v *entity.View, messages []said) people {
	var asks []*pb.AllowsShowingRequest
	add := func(id string, acquainted bool) {
		if entity.ValidUserID(id) && len(asks) < maxPeople && !slices.ContainsFunc(asks, func(a *pb.AllowsShowingRequest) bool { return a.UserId == id }) {
			asks = append(asks, &pb.AllowsShowingRequest{UserId: id, Acquainted: acquainted})
		}
	}
	_, here := conversation.Member(v, v.Caller().User)
	for _, s := range messages {
		add(s.By, here && !conversation.HidesMembers(v))
	}
	for _, s := range messages {
		add(s.sent.Forwarded.GetBy(), false)
		for _, mention := range mentions(s) {
			add(mention.Value, false)
		}
	}
	all := people{}
	for i, one := range entity.AskAll[*pb.AllowsShowingResponse](v, asks) {
		all[asks[i].UserId] = one.Reply
	}
	return all
}

// allow reports whether the author of a message allows it, and that of its original. A message may name none. A copy must:
// otherwise nobody can be asked, and it is those who block or hide, and minors, whom copies do not name.
func (p people) allow(s said) bool {
	return (s.By == "" || p[s.By].GetYes()) && (s.sent.Forwarded == nil || p[s.sent.Forwarded.By].GetYes())
}

// mentions returns the mentions of a message, by offset.
func mentions(s said) (all []*pb.TextEntity) {
	for _, e := range conversation.TextOf(s.sent.Content).GetEntities() {
		if e.Type == "mention" {
			all = append(all, e)
		}
	}
	slices.SortStableFunc(all, func(a, b *pb.TextEntity) int { return cmp.Compare(a.Offset, b.Offset) })
	return all
}

// worded returns the text of a message, in which each mention has become a first name, or "somebody".
func worded(s said, p people) string {
	text, all := conversation.Words(s.sent.Content), mentions(s)
	if len(all) == 0 {
		return text
	}
	var b strings.Builder
	units, done := utf16.Encode([]rune(text)), uint32(0)
	for _, m := range all {
		if m.Offset >= done {
			b.WriteString(string(utf16.Decode(units[done:m.Offset])))
			b.WriteString("@" + cmp.Or(p[m.Value].GetFirstName(), "somebody"))
		}
		done = max(done, m.Offset+m.Length)
	}
	return b.String() + string(utf16.Decode(units[done:]))
}

// allows runs on the person who has written or is mentioned.
func allows(v *entity.View, req *pb.AllowsShowingRequest) (*pb.AllowsShowingResponse, error) {
	if a := v.Policy().Assistant(req.UserId); a != nil {
		return &pb.AllowsShowingResponse{Yes: true, FirstName: a.Name}, nil
	}
	if user.RequireKnown(v, req.UserId) != nil || !user.May(v, user.Other{Caller: v.Caller(), Acquainted: req.Acquainted}, pb.Act_SHOW_TO_ASSISTANT).Allowed {
		return &pb.AllowsShowingResponse{}, nil
	}
	profile, _ := user.Profiles.Get(v)
	return &pb.AllowsShowingResponse{Yes: true, FirstName: profile.GetFirstName()}, nil
}
