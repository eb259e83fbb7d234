package search

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/user"
)

// Ratings are computed on demand from the user's messages. Storing them would cost a tell and a write per
// message, and would build a profile of the user's closest contacts. Only opt-outs are stored.
//
// The node caches each rating until its chat changes. All ratings decay by the same factor, so they are compared
// as of the start of the day. Old messages stop counting only when the next day starts, which discards the cache.

const (
	// ratedBlocks limits rating to about the last 16,000 events of a conversation.
	ratedBlocks = 64
	// maxFrequent is the maximum length of each list. It matches Telegram.
	maxFrequent = 30
	// ratingPeriod is the interval at which old messages stop counting.
	ratingPeriod = 24 * time.Hour
	// ratingNoiseBits is the number of low bits that are dropped from a rating. Rounding errors then do not order equal
	// ratings that were computed at different times.
	ratingNoiseBits = 14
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
	list := user.ListDialogs(v, 0)
	ratings := ratingsOf(v, list, setting.GetSince())
	var people, groups []ratedDialog
	for i, rating := range ratings.Values {
		d := &list.Rows[i]
		best := &people
		if d.Peer == user.NoPeer {
			best = &groups
		}
		switch {
		case !isRated(d):
		case !ratings.Available(i):
			return nil, entity.ErrClusterUnreachable
		case rating > 0 && (len(*best) < maxFrequent || rating > (*best)[maxFrequent-1].rating):
			*best = entity.KeepFirst(*best, maxFrequent, ratedDialog{list.IDs[i], rating}, highestFirst)
		}
	}
	for _, r := range people {
		d, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: r.id})
		resp.People = append(resp.People, &pb.FrequentDialog{ConversationId: r.id, Peer: d.GetPeer()})
	}
	for _, r := range groups {
		resp.Groups = append(resp.Groups, &pb.FrequentDialog{ConversationId: r.id})
	}
	return resp, nil
}

type ratedDialog struct {
	id     uint64
	rating float64
}

func highestFirst(a, b ratedDialog) int {
	return cmp.Or(cmp.Compare(b.rating, a.rating), cmp.Compare(a.id, b.id))
}

func isRated(d *user.DialogRow) bool {
	return isListed(d) && d.Side() != pb.Side_CLOSED && d.Peer != user.ErasedPeer
}

// ratingsOf rates the caller's messages in each dialog of list, from the time since in Unix milliseconds. A rating is
// 0 if the user has left.
func ratingsOf(v *entity.View, list user.DialogList, since int64) entity.CachedAnswers[float64] {
	start := v.Now().Truncate(ratingPeriod)
	since = max(since, start.Add(ratingPeriod-user.RatingHorizon).UnixMilli())
	resets := map[uint64]int64{}
	v.Unlimited(func() { // There is at most one row per dialog.
		for key, row := range forgotten.Scan(v, nil) {
			resets[key.Conversation] = row.Since
		}
	})
	decay := user.RatingWeight(v.Now().Sub(start))
	return entity.AskCached(v, entity.CachedQuery[*pb.RateDialogResponse, float64]{
		Name:    "ratings",
		Version: fmt.Sprint(start.Unix(), since, resets),
		IDs:     list.IDs,
		Wanted:  func(i int) bool { return isRated(&list.Rows[i]) },
		Request: func(id uint64) proto.Message {
			return &pb.RateDialogRequest{ConversationId: id, CountsFrom: max(since, resets[id])}
		},
		Value: func(a entity.Answer[*pb.RateDialogResponse]) float64 {
			return math.Float64frombits(math.Float64bits(a.Reply.GetRating()/decay) >> ratingNoiseBits << ratingNoiseBits)
		},
	})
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
	if w.unindexed > 0 { // The rating will rise when the index catches up.
		v.MarkVolatile()
	}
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
