package sim

import (
	"strconv"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// writeCanaryAgent connects an agent whose name is the canary, and records a tool call. Both must be erased with the user.
func (d *driver) writeCanaryAgent(who entity.Caller) {
	d.submit(who, "Directs.Open", &pb.OpenDirectRequest{UserId: assistant})
	d.submit(who, "Consents.Give", &pb.GiveConsentRequest{Purpose: "agents", Version: 1})
	d.w.settle()
	agent := "agent~" + strconv.FormatInt(d.w.core.Now().UnixMilli(), 10)
	d.submit(who, "Agents.Connect", &pb.ConnectAgentRequest{Name: canary, ConversationIds: []uint64{d.w.directWithAssistant(who)}})
	d.w.settle()
	d.submit(who, "Agents.Refresh", &pb.RefreshAgentRequest{AgentId: agent})
	d.submit(who, "Agents.Record", &pb.RecordAgentCallRequest{AgentId: agent, Tool: "list_chats"})
	d.w.settle()
}
