package session

import (
	"encoding/json"
	"strings"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/ratelimit"
)

// subscribePerson handles a subscribe command for a "p:" channel. The reply contains the user's card.
func (s *Session) subscribePerson(id uint32, req *protocol.SubscribeRequest) {
	user := strings.TrimPrefix(req.Channel, personChannel)
	var data struct {
		ConversationID uint64 `json:"conversation_id"`
	}
	invalid := len(req.Data) > 0 && json.Unmarshal(req.Data, &data) != nil
	s.mu.Lock()
	by := (*viewer)(nil)
	refusal := errInvalidUserChannel
	if entity.ValidUserID(user) && !invalid && s.state != closed {
		by, refusal = s.hub.cards.add(pendingSubscribe{session: s, id: id, recovered: req.Recover}, user, data.ConversationID)
	}
	if refusal != nil {
		if s.countRefusal() { // The command may have bypassed the rate limit.
			s.fail(id, refusal)
		}
		s.unlock()
		return
	}
	s.unlock()
	s.hub.cards.mu.Lock()
	q, ok := s.hub.cards.begin(by)
	s.hub.cards.mu.Unlock()
	if ok {
		s.hub.queryCards(q)
	}
}

// joinsCardQuery reports whether cmd is a card subscription that can join a batched query, which exempts
// it from the rate limit. This lets a reconnecting client resubscribe to every user on screen at once. One
// command per batch is still charged. The caller holds mu.
func (s *Session) joinsCardQuery(cmd *protocol.Command) bool {
	free := s.shared < entity.MaxPeople && strings.HasPrefix(cmd.GetSubscribe().GetChannel(), personChannel) && s.hub.cards.busy(keyOf(s.caller))
	if free {
		s.shared++
	}
	return free
}

// tickPeople starts background queries for stale cards.
func (h *Hub) tickPeople() {
	for {
		q, ok := h.cards.dequeue()
		if !ok {
			return
		}
		h.queryCards(q)
	}
}

// queryCards calls People.Get on behalf of the viewer.
func (h *Hub) queryCards(q cardQuery) {
	req := &pb.GetPeopleRequest{ConversationId: q.follows[0].via, UserIds: make([]string, len(q.follows))}
	for i, f := range q.follows {
		req.UserIds[i] = f.user
	}
	h.metrics.cardQueries.Add(float64(len(q.follows)))
	caller := q.by.caller
	h.backend.Submit(&entity.Call{Method: h.cards.method, To: caller.Ref(), Caller: caller, Req: req}, func(r entity.Result) {
		if q.requested {
			h.Requests.Charge(ratelimit.UserOf(caller), h.backend.Policy(caller.Tenant), r, h.Now)
		}
		h.sendCards(q, r)
	})
}

// sendCards delivers the result of q and starts the next query.
func (h *Hub) sendCards(q cardQuery, r entity.Result) {
	defer h.flush()
	var cards []*pb.PersonItem
	if resp, ok := r.Reply.(*pb.GetPeopleResponse); ok {
		cards = resp.People
	}
	for _, f := range q.follows {
		card := &pb.PersonItem{UserId: f.user, Gone: true}
		if len(cards) > 0 && cards[0].UserId == f.user { // The cards are in the order of the request.
			card = cards[0]
			cards = cards[1:]
		}
		waits, hears := h.cards.storeCard(f, h.cards.hash(card), r.Err)
		for _, w := range waits {
			w.session.cardReply(w, card, r.Err)
		}
		for _, s := range hears {
			if !s.cardPush(card) {
				h.cards.retry(f)
			}
		}
	}
	if next, ok := h.cards.end(q, r.Err); ok {
		h.queryCards(next)
		return
	}
	h.tickPeople()
}

// cardReply replies to a pending card subscription.
func (s *Session) cardReply(w pendingSubscribe, card *pb.PersonItem, err *entity.Error) {
	defer s.recoverPanic()
	s.mu.Lock()
	defer s.unlock()
	if err != nil {
		s.hub.cards.unfollow(s, card.UserId)
		s.fail(w.id, err)
		return
	}
	s.reply(&protocol.Reply{Id: w.id, Subscribe: &protocol.SubscribeResult{Data: s.encodeCard(card), WasRecovering: w.recovered}})
}

// cardPush queues an updated card. It returns false if the send queue is too full.
func (s *Session) cardPush(card *pb.PersonItem) (sent bool) {
	defer s.recoverPanic()
	s.mu.Lock()
	defer s.unlock()
	data := s.encodeCard(card)
	if s.state != closed && !s.out.acceptsSignal(len(data)) {
		s.hub.metrics.signalsDropped.Inc()
		return false
	}
	s.hub.metrics.signals.Inc()
	s.push(&protocol.Push{Channel: personChannel + card.UserId, Pub: &protocol.Publication{Data: data}})
	return true
}

// encodeCard returns a card in the encoding that the client chose. The caller holds mu.
func (s *Session) encodeCard(card *pb.PersonItem) []byte {
	b, err := s.dialect.Payload.Append(nil, card)
	if err != nil {
		panic("session: cannot encode card: " + err.Error())
	}
	return b
}
