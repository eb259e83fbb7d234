package messages

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func export(v *entity.View, req *pb.ExportMessagesRequest) (*pb.ExportMessagesResponse, error) {
	if !conversation.BackendReadsMessages.Of(v) {
		return nil, errMessageExportDisabled
	}
	info := conversation.Of(v)
	kind := info.GetType()
	isChat := kind == pb.Conversation_DIRECT || kind == pb.Conversation_GROUP || kind == pb.Conversation_CHANNEL
	if !v.Caller().IsTenant() || !isChat && !conversation.IsChatThread(v) {
		return nil, conversation.ErrNotFound
	}
	if _, err := conversation.RequireReader(v); err != nil {
		return nil, err
	}
	resp := &pb.ExportMessagesResponse{Direct: kind == pb.Conversation_DIRECT}
	if conversation.IsChatThread(v) {
		resp.ParentId = info.ParentId
		resp.RootSeq = info.Post
	}
	if resp.Direct {
		for _, m := range conversation.Members.Scan(v, nil) {
			resp.UserIds = append(resp.UserIds, m.UserId)
		}
	}
	scope := v.ReadScope(v.Caller())
	left := conversation.HistoryPage.Of(v)
	bytes := 0
	for e := range messagesAfter(v, scope, max(min(req.After, v.Head().Seq), v.FirstSince(req.Since)-1)) {
		at := v.EventTime(e).UnixMilli()
		if req.Until != 0 && at >= req.Until {
			break
		}
		left--
		if left < 0 || bytes > entity.MaxPageBytes/2 {
			resp.After = e.Seq - 1
			break
		}
		if sent, _ := e.Body.(*pb.MessageSent); scope.Allows(e.Seq) && isExportable(sent.GetContent()) {
			item := &pb.ExportMessagesResponse_Item{Seq: e.Seq, At: at, By: e.By, Content: sent.Content, System: sent.System}
			resp.Messages = append(resp.Messages, item)
			bytes = bytes + entity.EncodedSize(item)
		}
	}
	return resp, nil
}

func isExportable(c *pb.Content) bool {
	return c != nil && c.GetEncrypted() == nil && !c.GetImage().GetOnce()
}
