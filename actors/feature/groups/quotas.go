package groups

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// A block does not end what is written in groups. So one person can add another to only a few each
// day, and the other's entity knows which these are. An invitation has a text, so these have a daily quota, too.

var maxAdded = policy.NewInt("max_added_per_day", 10, policy.Setting[int]{Unit: "groups", Min: 1, Max: 1_000_000,
	Profiles: map[string]int{"bench": 1_000_000},
	About:    "bounds the groups and channels to which one person can add another in a day; further ones are invitations. All who are neither their friends nor their contacts can together add them to twice as many. 10: enough for a first day at work."})

var maxInvited = policy.NewInt("max_invitations_per_day", 200, policy.Setting[int]{Unit: "invitations", Min: 1, Max: 1_000_000,
	Profiles: map[string]int{"bench": 1_000_000},
	About:    "bounds the invitations that somebody can send in a day to people whom they may not add; the call that exceeds it is the last one. 200: a club or a wedding."})

// strangerQuotaFactor is how many people's daily quotas all those have together whom the user has not chosen.
const strangerQuotaFactor = 2

// maxRemembered bounds the conversations in the row of one adder, so that it stays below 5 KB.
const maxRemembered = 500

var (
	adders      = entity.TableBy[pb.AdderKey]()
	dailyQuotas = entity.OneRow[pb.GroupAddQuota]()
)

// addsTooOften reports whether the caller has used up their daily quota. An app adds people where it likes.
func addsTooOften(v *entity.View) bool {
	row, _ := adders.Get(v, pb.AdderKey{User: v.Caller().Number})
	all, _ := dailyQuotas.Get(v)
	return v.Caller().Key() == "" && (user.DailyQuota(maxAdded.Of(v)).Exhausted(v.Now(), row.GetCountsUntil()) ||
		user.DailyQuota(strangerQuotaFactor*maxAdded.Of(v)).Exhausted(v.Now(), all.GetAddedUntil()) && !user.IsClose(v, v.Caller()))
}

func onDialogJoined(tx *entity.Tx, said *pb.DialogJoined) error {
	by := tx.Caller()
	if said.Peer != "" || said.PageOf != "" || by.User == "" || by.Ref() == tx.Self() || by.Key() != "" {
		return nil
	}
	if ownRequests.Has(tx, pb.OwnJoinRequestKey{Conversation: said.ConversationId}) {
		return nil // They have asked for it.
	}
	key := pb.AdderKey{User: by.Number}
	row := adders.Edit(tx, key)
	row.ConversationIds = append(row.ConversationIds[max(0, len(row.ConversationIds)+1-maxRemembered):], said.ConversationId)
	row.CountsUntil = user.DailyQuota(maxAdded.Of(tx)).Use(tx.Now(), row.CountsUntil)
	adders.Put(tx, key, row)
	if !user.IsClose(tx, by) {
		all := dailyQuotas.Edit(tx)
		all.AddedUntil = user.DailyQuota(strangerQuotaFactor*maxAdded.Of(tx)).Use(tx.Now(), all.AddedUntil)
		dailyQuotas.Put(tx, all)
	}
	return nil
}

// spend runs on the conversation. It takes invitations from the caller's daily quota.
func spend(tx *entity.Tx, n int) error {
	if ok, err := user.SpendQuota(tx, "invitations", user.DailyQuota(maxInvited.Of(tx)), n); ok || err != nil {
		return err
	}
	return entity.Errorf(entity.TooLarge, "you have invited many people who do not know you; try again tomorrow")
}

func addedBy(v *entity.View, req *pb.AddedByRequest) (*pb.AddedByResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	other, err := user.RequireOther(v, req.UserId)
	if err != nil {
		return nil, err
	}
	row, _ := adders.Get(v, pb.AdderKey{User: other.Number})
	return &pb.AddedByResponse{ConversationIds: slices.DeleteFunc(slices.Clone(row.GetConversationIds()), func(id uint64) bool {
		d, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: id})
		return d.GetLeft()
	})}, nil
}
