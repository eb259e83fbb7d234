package groups

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// A block does not end what is written in groups. So one person can add another to only a few each
// day, and the other's entity knows which these are.

var maxAdded = entity.NewCount("max_added_per_day", 10, entity.Setting[int]{Unit: "groups", Least: 1, Most: 1_000_000,
	About: "bounds the groups and channels to which one person can add another in a day; further ones are invitations. 10: enough for a first day at work."})

// maxRemembered bounds the conversations in the row of one adder, so that it stays below 5 KB.
const maxRemembered = 500

var adders = entity.TableBy[pb.AdderKey]()

// addsTooOften reports whether the caller has used up their ration. An app adds people where it likes.
func addsTooOften(v *entity.View) bool {
	row, _ := adders.Get(v, pb.AdderKey{User: v.Caller().Number})
	return v.Caller().Key() == "" && user.Ration(maxAdded.Of(v)).UsedUp(v.Now(), row.GetCountsUntil())
}

func added(tx *entity.Tx, said *pb.DialogJoined) error {
	by := tx.Caller()
	if said.Peer != "" || said.PageOf != "" || by.User == "" || by.Ref() == tx.Self() || by.Key() != "" {
		return nil
	}
	key := pb.AdderKey{User: by.Number}
	row := adders.Edit(tx, key)
	row.ConversationIds = append(row.ConversationIds[max(0, len(row.ConversationIds)+1-maxRemembered):], said.ConversationId)
	row.CountsUntil = user.Ration(maxAdded.Of(tx)).Use(tx.Now(), row.CountsUntil)
	adders.Put(tx, key, row)
	return nil
}

func addedBy(v *entity.View, req *pb.AddedByRequest) (*pb.AddedByResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	other, err := user.SomebodyElse(v, req.UserId)
	if err != nil {
		return nil, err
	}
	row, _ := adders.Get(v, pb.AdderKey{User: other.Number})
	return &pb.AddedByResponse{ConversationIds: slices.DeleteFunc(slices.Clone(row.GetConversationIds()), func(id uint64) bool {
		d, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: id})
		return d.GetLeft()
	})}, nil
}
