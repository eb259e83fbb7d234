package groups

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// activityPage limits the items per page. Each reads up to seven rows, and one for each bot that it adds.
const activityPage = 100

// maxUsersPerItem is the number of users that an item can name: its author, and five others.
const maxUsersPerItem = 6

// activity scans only the caller's readable ranges, so that paging reveals nothing about hidden changes.
func activity(v *entity.View, req *pb.GroupActivityRequest) (*pb.GroupActivityResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	if !hidesMinors(v, me) {
		return activityItems(v, me, req, activityPage), nil
	}
	resp := activityItems(v, me, req, min(activityPage, entity.QueryAsks.Of(v)/2/maxUsersPerItem))
	redactMinors(v, me, resp.Items)
	return resp, nil
}

func activityItems(v *entity.View, me *pb.Member, req *pb.GroupActivityRequest, limit int) *pb.GroupActivityResponse {
	resp := &pb.GroupActivityResponse{}
	head := v.Head().Seq
	for _, in := range slices.Backward(v.ReadScope(v.Caller()).Intervals) {
		before := min(cmp.Or(req.Before, head+1), cmp.Or(in.Through, head)+1)
		for key, row := range conversation.Activity.ScanBefore(v, pb.GroupActivityRowKey{Seq: before}) {
			if key.Seq < in.From || key.Seq <= max(req.After, me.HiddenThrough) {
				break
			}
			if len(resp.Items) == limit {
				resp.More = true
				return resp
			}
			item := &pb.GroupActivity{Seq: key.Seq, At: row.At, Kind: row.Kind, By: conversation.Name(v, row.By), Others: row.Others, Name: row.Name}
			for _, number := range row.Members {
				item.UserIds = append(item.UserIds, conversation.Name(v, number))
			}
			for _, number := range row.ReadingBots {
				item.ReadingBotIds = append(item.ReadingBotIds, conversation.Name(v, number))
			}
			resp.Items = append(resp.Items, item)
		}
	}
	return resp
}

// redactMinors removes the users that me may not list, because comparing the join lines with the member list would
// identify them as minors. An item about only such users keeps just its seq, which clients need to request the next page.
func redactMinors(v entity.Viewer, me *pb.Member, items []*pb.GroupActivity) {
	var ids []string
	for _, item := range items {
		ids = append(ids, item.By)
		ids = append(ids, item.UserIds...)
	}
	slices.Sort(ids)
	ids = slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return id == "" || entity.IsAutomated(id) })
	listed := withoutHiddenMinors(v, me, slices.Clone(ids))
	isHidden := func(id string) bool { return slices.Contains(ids, id) && !slices.Contains(listed, id) }
	for i, item := range items {
		hadUsers := len(item.UserIds) > 0
		item.UserIds = slices.DeleteFunc(item.UserIds, isHidden)
		switch {
		case isHidden(item.By) && len(item.ReadingBotIds) > 0: // Every member must learn about such a bot.
			item.By = ""
		case isHidden(item.By), hadUsers && len(item.UserIds) == 0:
			items[i] = &pb.GroupActivity{Seq: item.Seq}
		}
	}
}

// onMessagesExpired deletes the activity that led up to the expired messages.
func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	end := pb.GroupActivityRowKey{Seq: gone.Through}
	for latest := range conversation.Activity.ScanBefore(tx, end) {
		if kept := conversation.MessageAt(&tx.View, gone.From-1).Seq; kept < latest.Seq {
			conversation.Activity.DeleteRange(tx, pb.GroupActivityRowKey{Seq: kept}, end)
		}
		break
	}
	return nil
}
