package sim

import (
	"strconv"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// runAgents is the last phase of a run. It makes the calls that need a server key, a waiting tool call or a connected
// agent, which random calls never have. The oracle is off.
func (d *driver) runAgents() {
	tenant, _ := d.w.core.Tenant("east")
	who := userCaller(tenant, "newcomer")
	if d.await(who, &pb.OpenDirectRequest{UserId: assistant}) == nil {
		return // The tenant's policy may forbid it.
	}
	chat := d.w.directWithAssistant(who)
	d.confirmToolCall(who, chat)
	d.changeAgentChats(who, chat)
	d.streamAcrossCrash(entity.KeyCaller(tenant, "shop", who.User), chat)
}

func (d *driver) confirmToolCall(who entity.Caller, chat uint64) {
	sent, _ := d.await(who, &pb.SendRequest{ConversationId: chat, Content: pb.TextContent("Cancel it")}).(*pb.SendResponse)
	server := entity.Caller{Tenant: who.Tenant}
	question := sent.GetSeq()
	d.await(server, &pb.BeginAnswerRequest{ConversationId: chat, Question: question})
	record := &pb.RecordToolCallRequest{ConversationId: chat, Question: question, Attempt: 1, Call: &pb.ToolCall{Tool: "cancel"}}
	recorded, _ := d.await(server, record).(*pb.RecordToolCallResponse)
	if d.await(who, &pb.ConfirmToolCallRequest{ConversationId: chat, Question: question, Call: 1, Allow: true}) == nil && recorded.GetCall() != nil {
		d.w.fail("the asker cannot confirm a waiting tool call")
	}
}

func (d *driver) changeAgentChats(who entity.Caller, chat uint64) {
	d.await(who, &pb.GiveConsentRequest{Purpose: "agents", Version: 1})
	agent := "agent~" + strconv.FormatInt(d.w.core.Now().UnixMilli(), 10)
	d.await(who, &pb.ConnectAgentRequest{Name: "Scout", ConversationIds: []uint64{chat}})
	d.await(who, &pb.RefreshAgentRequest{AgentId: agent})
	d.await(who, &pb.SetAgentChatsRequest{AgentId: agent, ConversationIds: []uint64{chat}})
}

// streamAcrossCrash checks that a stream can continue after a power failure, which loses its text.
func (d *driver) streamAcrossCrash(writer entity.Caller, chat uint64) {
	started, ok := d.await(writer, &pb.StartStreamRequest{ConversationId: chat}).(*pb.StartStreamResponse)
	if !ok {
		return
	}
	d.await(writer, &pb.WriteStreamRequest{ConversationId: chat, StreamId: started.StreamId, Text: "Once"})
	if err := d.w.crash(false); err != nil {
		d.w.fail("during a stream: %w", err)
		return
	}
	finish := &pb.FinishStreamRequest{ConversationId: chat, StreamId: started.StreamId, Text: "Once upon a time"}
	if finished, _ := d.await(writer, finish).(*pb.FinishStreamResponse); finished.GetSeq() == 0 {
		d.w.fail("a stream cannot finish after a crash")
	}
}

// await runs a command and all that it causes. It returns the reply, or nil if the command fails.
func (d *driver) await(who entity.Caller, req proto.Message) (reply proto.Message) {
	d.w.check.submitThen(d.ownCall(who, req), func(res entity.Result) { reply = res.Reply })
	d.w.settle()
	return reply
}
