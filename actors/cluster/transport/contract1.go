package transport

import (
	"context"
	"encoding/json"

	"google.golang.org/grpc"

	"kith.example/actors/cluster/clusterpb"
)

// This file implements the protocol of contract 1, in which heartbeats are JSON, and the methods of the Control service
// are JSON procedures inside Cluster.Invoke. The JSON is that of the Go types, so their fields must keep their names.
//
// TODO(cluster): Delete this file, its callers, Cluster.Invoke and Message.json_heartbeat after the release of contract 2.

// protobufContract is the first contract with the Control service and the Heartbeat message.
const protobufContract = 2

// procedureNames has the name under contract 1 of each method that existed then.
var procedureNames = map[string]string{
	"AcceptClock":           "clock",
	"AddErasures":           "erased",
	"AddErasuresToSet":      "erased_in_set",
	"AddGatewayKey":         "add_gateway_key",
	"Admit":                 "admit",
	"AdmitSet":              "admit_set",
	"AdmitToRelay":          "relay",
	"BeginSnapshot":         "snapshot_begin",
	"ChangedTenants":        "changed_tenants",
	"CheckpointBackup":      "backup_checkpoint",
	"Compare":               "compare",
	"ConfirmSnapshot":       "snapshot_confirm",
	"CountPlaintextFiles":   "plaintext_files",
	"DescribeSet":           "describe_set",
	"FinishRollback":        "finish_rollback",
	"GetBudgets":            "budgets",
	"GetCallbackStatus":     "callback_status",
	"GetComparison":         "comparison",
	"GetProblems":           "console_problems",
	"GetWebhookStatus":      "webhook_status",
	"Invite":                "invite",
	"Lead":                  "lead",
	"ListErasures":          "erasures",
	"ListUnfinishedUploads": "unfinished_uploads",
	"MoveFiles":             "move_files",
	"NumberTenants":         "tenants",
	"Online":                "online",
	"PendingEvents":         "pending events",
	"Push":                  "push",
	"ReadSnapshot":          "snapshot_read",
	"ReleaseBackup":         "backup_release",
	"ReleaseSnapshot":       "snapshot_release",
	"Remove":                "remove",
	"ReplayCallbacks":       "callback_replay",
	"ReplayDeadLetters":     "replay",
	"ReportStatus":          "set_status",
	"ResendWebhook":         "webhook_resend",
	"ReserveBackup":         "backup_reserve",
	"ResumeWebhook":         "webhook_resume",
	"RevokeGatewayKey":      "revoke_gateway_key",
	"Settled":               "settled",
	"Split":                 "split",
	"SplitDone":             "split_done",
	"SyncTenants":           "sync_tenants",
	"Tail":                  "tail",
	"UploadBackup":          "backup_upload",
}

// callByContract uses the protocol of the caller's contract. A node in another replica set can be too old for the
// Control service. It then rejects the call without running it, and gets JSON.
func (m Method[Req, Resp]) callByContract(ctx context.Context, c caller, q Req) (Resp, error) {
	if procedureNames[m.name] == "" {
		return m.call(ctx, c, q)
	}
	if c.Contract() >= protobufContract {
		a, err := m.call(ctx, c, q)
		if err != errUnknownMethod {
			return a, err
		}
	}
	return m.callJSON(ctx, c, q)
}

func (m Method[Req, Resp]) callJSON(ctx context.Context, conn grpc.ClientConnInterface, q Req) (a Resp, err error) {
	text, err := json.Marshal(q)
	if err != nil {
		return a, err
	}
	reply, err := clusterpb.NewClusterClient(conn).Invoke(ctx, &clusterpb.InvokeRequest{Procedure: procedureNames[m.name], Json: text})
	if err == nil {
		err = json.Unmarshal(reply.Json, &a)
	}
	return a, err
}

func (m Method[Req, Resp]) handleJSON(h *Handlers, do func(Req) (Resp, error)) {
	if name := procedureNames[m.name]; name != "" {
		h.byProcedure.Store(name, handler(func(decode func(any) error) (any, error) {
			var q Req
			if decode(&q) != nil {
				return nil, ErrInvalidPeerRequest
			}
			return do(q)
		}))
	}
}

// Invoke answers Cluster.Invoke under any contract, because a replica set that was down can still have contract 1, and
// its recovery asks the other sets.
func (h *Handlers) Invoke(req *clusterpb.InvokeRequest) (*clusterpb.InvokeResponse, error) {
	do, ok := h.byProcedure.Load(req.Procedure)
	if !ok {
		return nil, ErrClusterNotUpgraded.With(req.Procedure)
	}
	a, err := do.(handler)(func(q any) error { return json.Unmarshal(req.Json, q) })
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(a)
	return &clusterpb.InvokeResponse{Json: text}, err
}

// JSONHeartbeat encodes a gossip.Heartbeat for a replica set that is not known to have left contract 1. For a later
// contract, or a heartbeat that JSON cannot represent, it returns nil.
func JSONHeartbeat(contract uint32, heartbeat any) *clusterpb.Message {
	if contract >= protobufContract {
		return nil
	}
	text, err := json.Marshal(heartbeat)
	if err != nil {
		return nil
	}
	// Without this flag, a node of contract 1 keeps the users of other sets when a subscription ends.
	text = append([]byte(`{"lists_on_subscribe":true,`), text[1:]...)
	return &clusterpb.Message{Kind: &clusterpb.Message_JsonHeartbeat{JsonHeartbeat: text}}
}

// IsJSONHeartbeat reports whether m is from JSONHeartbeat. Every contract accepts one, because a sender that has just
// started or is catching up does not know the contract yet.
func IsJSONHeartbeat(m *clusterpb.Message) bool { return m.GetJsonHeartbeat() != nil }

// ReadJSONHeartbeat decodes m into a gossip.Heartbeat.
func ReadJSONHeartbeat(m *clusterpb.Message, heartbeat any) error {
	return json.Unmarshal(m.GetJsonHeartbeat(), heartbeat)
}
