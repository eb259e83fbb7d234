package search

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/user"
)

// Ratings are computed on demand from the user's messages. Storing them would cost a tell and a write per
// message, and would build a profile of the user's closest contacts. Only opt-outs are stored.

const (
	// ratedBlocks limits rating to about the last 16,000 events of a conversation.
	ratedBlocks = 64
	// maxFrequent is the maximum length of each list. It matches Telegram.
	maxFrequent = 30
)

var forgotten = entity.TableBy[pb.FrequentForgottenKey]()

func frequent(v *entity.View, _ *pb.FrequentRequest) (*pb.FrequentResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	setting, _ := user.FrequentSettings.Get(v)
	resp := &pb.FrequentResponse{Off: setting.GetOff()}
	if resp.Off {
		return resp, nil
	}
	ratings := map[uint64]float64{}
	ids, _ := searched(v, 0)
	reqs := make([]*pb.RateDialogRequest, len(ids))
	for i, id := range ids {
		reset, _ := forgotten.Get(v, pb.FrequentForgottenKey{Conversation: id})
		since := max(v.Now().Add(-user.RatingHorizon).UnixMilli(), setting.GetSince(), reset.GetSince())
		reqs[i] = &pb.RateDialogRequest{ConversationId: id, CountsFrom: since}
	}
	for i, answer := range entity.AskAll[*pb.RateDialogResponse](v, reqs) {
		ratings[ids[i]] = answer.Reply.GetRating() // The rating is 0 if the user has left.
	}
	slices.SortStableFunc(ids, func(a, b uint64) int { return cmp.Compare(ratings[b], ratings[a]) })
	for _, id := range ids {
		if ratings[id] == 0 {
			break
		}
		d, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: id})
		list := &resp.People
		if d.Peer == "" {
			list = &resp.Groups
		}
		if len(*list) < maxFrequent && d.Side != pb.Side_CLOSED && d.Peer != user.ErasedID {
			*list = append(*list, &pb.FrequentDialog{ConversationId: id, Peer: d.Peer})
		}
	}
	return resp, nil
}

// rate sums the decayed weights of the caller's messages. To save reads, it groups older messages into
// growing batches and samples one timestamp per batch.
func rate(v *entity.View, req *pb.RateDialogRequest) (*pb.RateDialogResponse, error) {
	me, err := conversation.RequireReader(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.RateDialogResponse{}
	if v.Head().At < req.CountsFrom || me.Number == 0 || conversation.Of(v).GetType() == pb.Conversation_PAGE {
		return resp, nil
	}
	var own []uint64
	w := &scanner{v: v, phrases: &text.Query{}, authors: []uint32{me.Number}, yield: func(seq uint64) bool {
		own = append(own, seq)
		return true
	}}
	w.budget = &pb.SearchCost{Rows: ratedBlocks, Misses: minMisses, Fresh: minFresh, Bytes: 8 * minBytes}
	w.run(me.Readable, v.Head().Seq+1)
	for counted := 0; counted < len(own); {
		many := min(1+counted/4, len(own)-counted)
		counted += many
		e := v.Event(own[counted-1])
		if e == nil || v.EventTime(e).UnixMilli() < req.CountsFrom {
			break
		}
		resp.Rating += float64(many) * user.RatingWeight(v.Now().Sub(v.EventTime(e)))
	}
	return resp, nil
}

func setFrequent(tx *entity.Tx, req *pb.SetFrequentRequest) (*pb.SetFrequentResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	switch old, _ := user.FrequentSettings.Get(tx); {
	case req.On != old.GetOff(): // Nothing changes.
	case req.On:
		user.FrequentSettings.Put(tx, &pb.FrequentSetting{Since: tx.Now().UnixMilli()})
	default:
		user.FrequentSettings.Put(tx, &pb.FrequentSetting{Off: true})
		forgotten.DeleteAll(tx, nil)
	}
	return &pb.SetFrequentResponse{}, nil
}

func forgetFrequent(tx *entity.Tx, req *pb.ForgetFrequentRequest) (*pb.ForgetFrequentResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if d, ok := user.Dialogs.Get(tx, pb.DialogKey{Conversation: req.ConversationId}); !ok || d.Left {
		return nil, conversation.ErrNotFound
	}
	if setting, _ := user.FrequentSettings.Get(tx); !setting.GetOff() {
		row := &pb.FrequentForgotten{Since: tx.Now().UnixMilli() + 1, Until: tx.Now().Add(user.RatingHorizon).UnixMilli()}
		forgotten.Put(tx, pb.FrequentForgottenKey{Conversation: req.ConversationId}, row)
	}
	return &pb.ForgetFrequentResponse{}, nil
}
