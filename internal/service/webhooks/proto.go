package webhooks

import "kith.example/actors/cluster/clusterpb"

// AttemptToProto encodes v for another process.
func AttemptToProto(v Attempt) *clusterpb.DeliveryAttempt {
	return &clusterpb.DeliveryAttempt{
		At:             clusterpb.TimeToProto(v.At),
		Type:           v.Type,
		ConversationId: v.ConversationID,
		Seq:            v.Seq,
		Status:         int64(v.Status),
		Error:          clusterpb.Text(v.Error),
		TookMs:         v.TookMs,
		MessageId:      v.MessageID,
		Result:         v.Result,
	}
}

// AttemptFromProto is the inverse of AttemptToProto.
func AttemptFromProto(m *clusterpb.DeliveryAttempt) Attempt {
	return Attempt{
		At:             clusterpb.TimeFromProto(m.GetAt()),
		Type:           m.GetType(),
		ConversationID: m.GetConversationId(),
		Seq:            m.GetSeq(),
		Status:         int(m.GetStatus()),
		Error:          m.GetError(),
		TookMs:         m.GetTookMs(),
		MessageID:      m.GetMessageId(),
		Result:         m.GetResult(),
	}
}
