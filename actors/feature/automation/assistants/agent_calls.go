package assistants

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// AgentSendTool is the name of the tool that Agents.Send implements.
	AgentSendTool = "send_message"
	// agentQuota names the daily quota that all of a user's agents share. It is separate from the quota of questions,
	// because a tool call uses none of the operator's models.
	agentQuota = "agent calls"
	// MaxAgentSources limits the messages that one tool call returns, and so the size of its receipt.
	MaxAgentSources = 200
)

func authenticateAgent(v *entity.View, req *pb.AuthenticateAgentRequest) (*pb.AuthenticateAgentResponse, error) {
	_, a, err := requireAgent(v, req.AgentId)
	if err != nil {
		return nil, err
	}
	return &pb.AuthenticateAgentResponse{Write: a.Write, Limited: user.IsLimited(v)}, nil
}

func agentAccess(v *entity.View, req *pb.AgentAccessRequest) (*pb.AgentAccessResponse, error) {
	a, err := admitAgentCall(v, req.AgentId)
	if err != nil {
		return nil, err
	}
	resp := &pb.AgentAccessResponse{Name: a.Name}
	if req.ConversationId == 0 {
		resp.Grants = usableGrants(v, grantsOfAgent(v, req.AgentId))
	} else if g, ok := grants.Get(v, agentGrantKey(v, req.AgentId, req.ConversationId)); ok {
		resp.Grants = []*pb.Grant{g}
	}
	return resp, nil
}

// admitAgentCall returns the agent if it may make another tool call.
func admitAgentCall(v entity.Viewer, id string) (*pb.Agent, error) {
	_, a, err := requireAgent(v, id)
	if err != nil {
		return nil, err
	}
	if quota := agentCallsPerDay.Of(v); user.DailyQuota(quota).Exhausted(v.Now(), user.QuotaUsage(v, agentQuota)) {
		return nil, errAgentQuotaExceeded.With(quota)
	}
	return a, nil
}

// usableGrants omits the grants for chats that the user has left or that have become encrypted. It asks the
// conversations, because the user's entity learns of such a change later.
func usableGrants(v entity.Viewer, all []*pb.Grant) (usable []*pb.Grant) {
	var ids []uint64
	for _, g := range all {
		ids = append(ids, g.ConversationId)
	}
	for i, checked := range checkChats(v, ids) {
		if checked.Err == nil {
			usable = append(usable, all[i])
		}
	}
	return usable
}

// recordAgentCall is the last step of a tool call. Checking and recording in one command ensures that every result has a
// receipt, and that none is released after a revocation.
func recordAgentCall(tx *entity.Tx, req *pb.RecordAgentCallRequest) (*pb.RecordAgentCallResponse, error) {
	a, err := admitAgentCall(tx, req.AgentId)
	if err != nil {
		return nil, err
	}
	if len(req.Receipt.GetSources()) > MaxAgentSources {
		return nil, entity.ErrFieldInvalid.With("receipt", "has too many sources")
	}
	held := slices.DeleteFunc(grantsOfAgent(tx, req.AgentId), func(g *pb.Grant) bool { return !slices.Contains(req.Receipt.GetGrants(), g.Id) })
	if len(usableGrants(tx, held)) != len(req.Receipt.GetGrants()) {
		return nil, ErrAgentChatNotGranted
	}
	use := &pb.AssistantUse{Assistant: req.AgentId, Model: a.Name, AgentTool: req.Tool, Receipt: req.Receipt, Ending: pb.Generated_REFUSED}
	if req.Receipt != nil {
		use.Ending = pb.Generated_COMPLETE
		use.Sources = uint32(len(req.Receipt.Sources))
	}
	storeAgentCall(tx, use)
	return &pb.RecordAgentCallResponse{}, nil
}

func storeAgentCall(tx *entity.Tx, use *pb.AssistantUse) {
	use.At = tx.Now().UnixMilli()
	uses.Put(tx, useKey(nextUseNumber(tx)), use)
	user.RecordQuotaUsage(tx, agentQuota, user.DailyQuota(max(1, agentCallsPerDay.Of(tx))), 1)
}

// agentSend runs the same checks and hooks as Messages.Send. Unlike that method, it asks the user's entity, so that a
// revoked agent cannot start to send. The answer is reused when the Step runs again after the tenant's message check, so a
// message that is being checked can still be sent after a revocation, for at most the check's timeout.
func agentSend(tx *entity.Tx, req *pb.AgentSendRequest) (*pb.AgentSendResponse, error) {
	access, err := entity.Ask[*pb.AgentAccessResponse](tx, &pb.AgentAccessRequest{AgentId: req.AgentId, ConversationId: tx.Self().ID})
	switch {
	case err != nil:
		return nil, err
	case len(access.Grants) == 0:
		return nil, ErrAgentChatNotGranted
	case !access.Grants[0].Write:
		return nil, errAgentReadOnly
	case req.Content.GetText() == nil:
		return nil, entity.ErrFieldRequired.With("text")
	}
	if _, err := conversation.RequireSender(tx); err != nil {
		return nil, err
	}
	content, err := conversation.AcceptContent(tx, req.Content, nil) // It rejects plaintext in an encrypted chat.
	if err != nil {
		return nil, err
	}
	label := &pb.Generated{Provider: access.Name, Id: generatedID(tx, tx.Head().Seq+1), Ending: pb.Generated_COMPLETE, Agent: true}
	message := &pb.MessageSent{Content: content, Generated: label}
	if err := conversation.SetReply(tx, message, &pb.Reply{Seq: req.ReplyTo}); err != nil {
		return nil, err
	}
	seq := conversation.Send(tx, message)
	sent := &pb.AnswerSource{ConversationId: tx.Self().ID, Seq: seq}
	tx.Tell(tx.Caller().Ref(), &pb.RecordAgentSentRequest{AgentId: req.AgentId, Name: access.Name, Sent: sent})
	return &pb.AgentSendResponse{Seq: seq}, nil
}

func recordAgentSent(tx *entity.Tx, req *pb.RecordAgentSentRequest) (*pb.RecordAgentSentResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	storeAgentCall(tx, &pb.AssistantUse{Assistant: req.AgentId, Model: req.Name, AgentTool: AgentSendTool, Sent: req.Sent, Ending: pb.Generated_COMPLETE})
	return &pb.RecordAgentSentResponse{}, nil
}
