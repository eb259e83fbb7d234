package loadtest

import (
	"context"
	"math/rand/v2"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/loadtest/exit"
	"kith/loadtest/talk"
)

const (
	// family and club are the members of the small and the middling groups of a day.
	family, club = 5, 25
	// friends is the number of direct conversations of each person in a day.
	friends = 4
	// historyPage is how many messages somebody loads who scrolls up.
	historyPage = 20
	// maxDraws bounds the search for somebody who is here. At least half of all people are, unless the server is far behind.
	maxDraws = 64
)

// dayShares are the parts of a day's messages that go to direct conversations, families, clubs and the largest groups.
var dayShares = [...]float64{0.6, 0.25, 0.12, 0.03}

// dayTexts are the lengths of texts, as parts of the plan's size. Conversations get them in turn.
var dayTexts = [...]float64{0.5, 1, 0.5, 2}

// A life is a society in which things happen to people by chance. The chances are the same in each run.
type life struct {
	*society
	chance *rand.Rand
}

// Churn measures pairs who write to each other while people come and go.
func Churn(ctx context.Context, s *Server, p Plan) (*Report, error) {
	l, err := newLife(s, p)
	if err != nil {
		return nil, err
	}
	for n := 0; n < p.Users; n += 2 {
		l.meet(span(n, n+2), nil)
	}
	l.beats = []beat{l.chatter(float64(p.Rate), l.hosts), l.churn()}
	return l.run(ctx)
}

// Day measures a town. Everybody has some direct conversations and three groups of different sizes. People write, read, type, scroll
// up, and come and go.
func Day(ctx context.Context, s *Server, p Plan) (*Report, error) {
	if p.Members <= 2 || p.Members > min(p.Users, WatchedAbove) || p.Users <= friends {
		return nil, exit.Errorf(exit.Usage, "a town needs more than %d users, and its largest groups from 3 to %d members, but not more than there are users", friends, WatchedAbove)
	}
	l, err := newLife(s, p)
	if err != nil {
		return nil, err
	}
	var seats [len(dayShares)][]*talk.Person
	add := func(kind int, members []int) {
		seats[kind] = append(seats[kind], l.meet(members, textOf(dayTexts[len(l.all)%len(dayTexts)])).People...)
	}
	for _, pair := range ring(p.Users, friends) {
		add(0, pair)
	}
	for i, size := range []int{family, club, p.Members} {
		for members := range slices.Chunk(l.chance.Perm(p.Users), size) {
			if len(members) > 2 { // Two who are left over may have their direct conversation already.
				add(1+i, members)
			}
		}
	}
	for kind, share := range dayShares {
		l.beats = append(l.beats, l.chatter(share*float64(p.Rate), seats[kind]))
	}
	l.beats = append(append(l.beats, l.browsing()...), l.churn())
	return l.run(ctx)
}

// ring returns the pairs in which each of some people has an even number of others. There must be more people than that.
func ring(people, each int) (pairs [][]int) {
	for n := range people {
		for step := 1; step <= each/2; step++ {
			pairs = append(pairs, []int{n, (n + step) % people})
		}
	}
	return pairs
}

func newLife(s *Server, p Plan) (*life, error) {
	switch away := float64(p.Churn) * p.Away.Seconds(); {
	case p.Users < 2 || p.Users%2 != 0:
		return nil, exit.Errorf(exit.Usage, "%d users cannot form pairs: the number must be even and at least 2", p.Users)
	case away > float64(p.Users)/2:
		return nil, exit.Errorf(exit.Usage, "if %d people a second leave for %v, %.0f are away, which is more than half of the %d users", p.Churn, p.Away, away, p.Users)
	}
	c, err := newSociety(s, p, p.Users)
	if err != nil {
		return nil, err
	}
	return &life{c, rand.New(rand.NewPCG(1, 1))}, nil
}

// draw returns one of some people who is here and fits, if it finds one, and else any.
func (l *life) draw(from []*talk.Person, fits func(*talk.Person) bool) (p *talk.Person, found bool) {
	for range maxDraws {
		if p = from[l.chance.IntN(len(from))]; l.fleet.comings.here(p.Host()) && (fits == nil || fits(p)) {
			return p, true
		}
	}
	return p, false
}

// chatter returns the beat of the messages of some people. If nobody is here, a message waits for its sender.
func (l *life) chatter(rate float64, senders []*talk.Person) beat {
	return beat{rate: rate, do: func(due int64) {
		p, _ := l.draw(senders, nil)
		l.write(p, due)
	}}
}

// churn returns the beat at which somebody leaves, and whoever has been away longest comes back. People leave only when they have
// their answers: otherwise their time away would count as the server's.
func (l *life) churn() beat {
	away := int(float64(l.plan.Churn) * l.plan.Away.Seconds())
	return beat{rate: float64(l.plan.Churn), do: func(due int64) {
		if p, found := l.draw(l.hosts, func(p *talk.Person) bool { return !p.Busy() }); found {
			l.fleet.comings.leave(p)
			l.away = append(l.away, p)
		}
		if len(l.away) > away {
			l.fleet.comings.come(l.away[0], due)
			l.away = l.away[1:]
		}
	}}
}

// browsing returns the beats of what people do besides writing.
func (l *life) browsing() []beat {
	seats := l.people()
	calling := func(perMessage float64, prefix, row, method string, request func(id, seq uint64) entity.Message) beat {
		times := l.timed(prefix, row)
		return beat{rate: perMessage * float64(l.plan.Rate), do: func(due int64) {
			if p, found := l.draw(seats, nil); found {
				if err := p.Host().Call(method, request(p.Conversation().ID(), p.Seq()), due, times); err != nil {
					l.fleet.fail(err)
				}
			}
		}}
	}
	return []beat{
		calling(l.plan.Reads, "read_", "marked as read after", "Receipts.MarkRead", func(id, seq uint64) entity.Message {
			return &pb.MarkReadRequest{ConversationId: id, Seq: seq}
		}),
		calling(l.plan.Typing, "typing_", "typing answered after", "Typing.Type", func(id, _ uint64) entity.Message {
			return &pb.TypeRequest{ConversationId: id}
		}),
		calling(l.plan.History, "history_", "history loaded after", "Messages.History", func(id, _ uint64) entity.Message {
			return &pb.HistoryRequest{ConversationId: id, Limit: historyPage}
		}),
	}
}
