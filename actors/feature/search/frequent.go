package search

import (
	"cmp"
	"math"
	"slices"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/text"
	"kith/actors/user"
)

// A rating that is stored would cost each message a tell and a row, and would be a profile of whom somebody is close to. So it is
// computed from their messages when they ask, and the only rows say which messages do not count.

const (
	// ratingDecay is the time in which the weight of a message falls to 1/e. 28 d, as in Telegram.
	ratingDecay = 28 * 24 * time.Hour
	// ratingHorizon is the age from which messages do not count. They would weigh less than a fiftieth.
	ratingHorizon = 4 * ratingDecay
	// ratedBlocks bounds the part of a conversation that is rated: its last 16,000 events.
	ratedBlocks = 64
	// maxFrequent is the length of each list. 30, as in Telegram.
	maxFrequent = 30
)

var (
	settings  = entity.OneRow[pb.FrequentSetting]()
	forgotten = entity.TableBy[pb.FrequentForgottenKey]()
)

func frequent(v *entity.View, _ *pb.FrequentRequest) (*pb.FrequentResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	setting, _ := settings.Get(v)
	resp := &pb.FrequentResponse{Off: setting.GetOff()}
	if resp.Off {
		return resp, nil
	}
	ratings := map[uint64]float64{}
	ids, _ := searched(v, 0)
	for _, id := range ids {
		reset, _ := forgotten.Get(v, pb.FrequentForgottenKey{Conversation: id})
		since := max(v.Now().Add(-ratingHorizon).UnixMilli(), setting.GetSince(), reset.GetSince())
		said, _ := entity.Ask[*pb.RateDialogResponse](v, &pb.RateDialogRequest{ConversationId: id, CountsFrom: since}) // The user may have left.
		ratings[id] = said.GetRating()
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

// rate adds up the weights of the caller's messages. It reads the times of only some: of each at first, and then of ever fewer,
// which stand for those since the last one.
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
	w := &scanner{v: v, phrases: &text.Query{}, author: me.Number, yield: func(seq uint64) bool { own = append(own, seq); return true }}
	w.budget = &pb.SearchCost{Rows: ratedBlocks, Misses: minMisses, Fresh: minFresh, Bytes: 8 * minBytes}
	w.run(me.Readable, v.Head().Seq+1)
	for counted := 0; counted < len(own); {
		many := min(1+counted/4, len(own)-counted)
		counted += many
		e := v.Event(own[counted-1])
		if e == nil || v.EventTime(e).UnixMilli() < req.CountsFrom {
			break
		}
		resp.Rating += float64(many) * math.Exp(-v.Now().Sub(v.EventTime(e)).Hours()/ratingDecay.Hours())
	}
	return resp, nil
}

func setFrequent(tx *entity.Tx, req *pb.SetFrequentRequest) (*pb.SetFrequentResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	switch old, _ := settings.Get(tx); {
	case req.On != old.GetOff(): // Nothing changes.
	case req.On:
		settings.Put(tx, &pb.FrequentSetting{Since: tx.Now().UnixMilli()})
	default:
		settings.Put(tx, &pb.FrequentSetting{Off: true})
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
	if setting, _ := settings.Get(tx); !setting.GetOff() {
		row := &pb.FrequentForgotten{Since: tx.Now().UnixMilli() + 1, Until: tx.Now().Add(ratingHorizon).UnixMilli()}
		forgotten.Put(tx, pb.FrequentForgottenKey{Conversation: req.ConversationId}, row)
	}
	return &pb.ForgetFrequentResponse{}, nil
}
