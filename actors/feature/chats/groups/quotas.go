package groups

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Blocking a user does not hide their group messages, so groups can be used for harassment. Adding a user
// to groups therefore has a daily quota, and the user's entity records who added them where. Invitations
// also show text to the recipient, so they have their own quota.

var maxAdded = policy.NewInt("max_added_per_day", 10, policy.Setting[int]{Unit: "groups", Min: 1, Max: 1_000_000,
	Profiles: map[string]int{"bench": 1_000_000},
	About:    "limits the number of groups and channels that one user can add another to per day. Beyond it, invitations are sent instead. Everyone outside a user's friends and contacts also shares a combined limit of twice this number."})

var maxInvited = policy.NewInt("max_invitations_per_day", 200, policy.Setting[int]{Unit: "invitations", Min: 1, Max: 1_000_000,
	Profiles: map[string]int{"bench": 1_000_000},
	About:    "limits the number of invitations that a user can send per day. Users who are added directly do not count. The call that crosses the limit still succeeds."})

// strangerQuotaFactor times max_added_per_day is the daily quota shared by everyone except the user's
// friends and contacts.
const strangerQuotaFactor = 2

// maxRemembered limits the conversation IDs in an Adder row, to keep it under 5 KB.
const maxRemembered = 500

var (
	adders      = entity.TableBy[pb.AdderKey]()
	dailyQuotas = entity.OneRow[pb.GroupAddQuota]()
)

// addsTooOften reports whether the caller has exhausted a daily quota for adding this user. Server keys
// are exempt.
func addsTooOften(v *entity.View) bool {
	row, _ := adders.Get(v, pb.AdderKey{User: v.Caller().Number})
	all, _ := dailyQuotas.Get(v)
	return v.Caller().Key() == "" && (user.DailyQuota(maxAdded.Of(v)).Exhausted(v.Now(), row.GetCountsUntil()) ||
		user.DailyQuota(strangerQuotaFactor*maxAdded.Of(v)).Exhausted(v.Now(), all.GetAddedUntil()) && !user.IsClose(v, v.Caller()))
}

func onDialogJoined(tx *entity.Tx, said *pb.DialogJoined) error {
	by := tx.Caller()
	if said.Peer != "" || said.PageOf != "" || by.User == "" || by.Ref() == tx.Self() || by.Key() != "" || user.Bots.Has(tx) {
		return nil
	}
	if ownRequests.Has(tx, pb.OwnJoinRequestKey{Conversation: said.ConversationId}) {
		return nil // The user requested to join.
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

// spendInvitationQuota charges n invitations to the caller's daily quota. It runs on the conversation.
func spendInvitationQuota(tx *entity.Tx, n int) error {
	if ok, err := user.SpendQuota(tx, "invitations", user.DailyQuota(maxInvited.Of(tx)), n); ok || err != nil {
		return err
	}
	return errDailyInvitationLimitReached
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
