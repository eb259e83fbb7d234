package groups

import (
	"cmp"
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// activityPage limits the items per page. Each reads up to seven rows, and one for each bot that it adds.
const activityPage = 100

// activity scans only the caller's readable ranges, so that paging reveals nothing about hidden changes.
func activity(v *entity.View, req *pb.GroupActivityRequest) (*pb.GroupActivityResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	resp, head := &pb.GroupActivityResponse{}, v.Head().Seq
	for _, in := range slices.Backward(v.ReadScope(v.Caller()).Intervals) {
		before := min(cmp.Or(req.Before, head+1), cmp.Or(in.Through, head)+1)
		for key, row := range conversation.Activity.ScanBefore(v, pb.GroupActivityRowKey{Seq: before}) {
			if key.Seq < in.From || key.Seq <= max(req.After, me.HiddenThrough) {
				break
			}
			if resp.More = len(resp.Items) == activityPage; resp.More {
				return resp, nil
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
	return resp, nil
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
