package assistants

import (
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

const (
	// maxAgents and maxAgentChats limit the grants that a tool call scans, and the conversations that it asks.
	maxAgents, maxAgentChats = 10, 50
	// MaxAgentNameBytes limits an agent's name, which is stored in each of its messages.
	MaxAgentNameBytes = 64
	// maxHostBytes is the length of the longest DNS name.
	maxHostBytes = 253
	// AgentCodeTTL is how long an approved agent has to redeem its authorization code.
	AgentCodeTTL = 5 * time.Minute
	// refreshGrace is how long the previous refresh token still works. A client may retry after a lost response, or
	// refresh for two requests at once. Both get the same new token.
	refreshGrace = 30 * time.Second

	agentPrefix = "agent~"
	// firstAgentGrant is the lowest ID of an agent's grant. A question scans only the lower IDs.
	firstAgentGrant = 1 << 52
)

// agentPurpose is separate from askPurpose, which covers only the model providers that the operator has chosen.
var agentPurpose = policy.NewPurpose("agents", 1, "to let the AI agents that you connect read the chats that you choose", offersAgents{})

var agentCallsPerDay = policy.NewInt("agent_calls_per_day", 2000, policy.Setting[int]{Unit: "calls", Min: 0, Max: 100_000,
	Profiles: map[string]int{"embedded": 0},
	About: "limits the tool calls that a user's agents can make at /mcp per day. Each call stores a receipt. Zero disables the MCP server. " +
		"The embedded profile disables it because an agent outlives the backend's token that approved it."})

var agents = entity.TableBy[pb.AgentKey]()

// offersAgents is the condition that OffersAgents reports.
type offersAgents struct{}

// Of implements policy.Requirement.
func (offersAgents) Of(g policy.Provider) bool { return OffersAgents(g) }

// OffersAgents reports whether a tenant's users can connect agents.
func OffersAgents(g policy.Provider) bool { return hasAssistants{}.Of(g) && agentCallsPerDay.Of(g) > 0 }

func connectAgent(tx *entity.Tx, req *pb.ConnectAgentRequest) (*pb.ConnectAgentResponse, error) {
	if err := requireAgentOwner(tx); err != nil {
		return nil, err
	}
	switch {
	case req.Name == "" || len(req.Name) > MaxAgentNameBytes:
		return nil, entity.ErrFieldInvalid.With("name", "must have 1 to 64 bytes")
	case len(req.ConversationIds) == 0:
		return nil, entity.ErrFieldRequired.With("conversation_ids")
	}
	// Deleting the ended agents keeps their rows from piling up until the next sweep.
	deleteAgents(tx, func(_ pb.AgentKey, a *pb.Agent) bool { return !isConnected(tx, a) })
	connected := 0
	for range agents.Scan(tx, nil) {
		connected++
	}
	if connected >= maxAgents {
		return nil, errTooManyAgents.With(maxAgents)
	}
	// The ID is a time, because a restore reuses seqs, and the tokens of a lost agent must not fit a new one.
	now := tx.Now()
	key := pb.AgentKey{Number: uint64(now.UnixMilli())}
	for agents.Has(tx, key) {
		key.Number++
	}
	a := &pb.Agent{
		Name:         req.Name,
		RedirectHost: entity.Truncate(req.RedirectHost, maxHostBytes),
		Write:        req.Write,
		ConnectedAt:  now.UnixMilli(),
		Until:        now.Add(AgentCodeTTL).UnixMilli(),
		Device:       tx.Caller().Device,
	}
	if err := grantChats(tx, agentID(key), a, req.ConversationIds); err != nil {
		return nil, err
	}
	agents.Put(tx, key, a)
	return &pb.ConnectAgentResponse{AgentId: agentID(key)}, nil
}

// requireAgentOwner returns an error unless the caller may have agents. Minors may not, because the server can neither
// instruct an agent's model nor review its output.
func requireAgentOwner(v entity.Viewer) error {
	if err := user.RequireSelf(v); err != nil {
		return err
	}
	switch {
	case !OffersAgents(v):
		return ErrAgentsUnavailable
	case user.IsMinor(v):
		return errAgentsAdultsOnly
	case !user.Consented(v, agentPurpose):
		return errAgentConsentRequired
	}
	return nil
}

// grantChats makes ids the agent's only chats.
func grantChats(tx *entity.Tx, agent string, a *pb.Agent, ids []uint64) error {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	if len(ids) > maxAgentChats {
		return errTooManyAgentChats.With(maxAgentChats)
	}
	old := grantsOfAgent(tx, agent)
	added := slices.DeleteFunc(slices.Clone(ids), func(id uint64) bool { return grants.Has(tx, agentGrantKey(tx, agent, id)) })
	if len(added) > 0 && !tx.Caller().Repeated {
		if user.DeviceOnProbation(tx, tx.Caller().Device) {
			return errAgentDeviceUntrusted
		}
		for _, checked := range checkChats(tx, added) {
			if checked.Err != nil {
				return checked.Err
			}
		}
	}
	removed := slices.DeleteFunc(old, func(g *pb.Grant) bool { return slices.Contains(ids, g.ConversationId) })
	for _, g := range removed {
		grants.Delete(tx, pb.GrantKey{Number: g.Id})
	}
	for _, id := range added {
		key := agentGrantKey(tx, agent, id)
		grants.Put(tx, key, &pb.Grant{Id: key.Number, Assistant: agent, Scope: pb.Grant_CONVERSATION, ConversationId: id, Until: a.Until, Write: a.Write})
	}
	if len(added)+len(removed) > 0 {
		tx.Emit(&pb.GrantsChanged{})
	}
	return nil
}

// agentGrantKey derives the ID of a grant, so that it stays the same when a restore repeats SetChats.
func agentGrantKey(v entity.Viewer, agent string, conversationID uint64) pb.GrantKey {
	hash := binary.BigEndian.Uint64(v.KeyedHash("agent grant", agent, entity.Cursor(conversationID)))
	return pb.GrantKey{Number: firstAgentGrant + hash%firstAgentGrant}
}

// agentGrants scans the grants of all agents.
func agentGrants(v entity.Viewer) iter.Seq2[pb.GrantKey, *pb.Grant] {
	return grants.ScanRange(v, pb.GrantKey{Number: firstAgentGrant}, pb.GrantKey{Number: math.MaxUint64})
}

// grantsOfAgent returns an agent's grants, which are valid as long as the agent is connected.
func grantsOfAgent(v entity.Viewer, agent string) (all []*pb.Grant) {
	for _, g := range agentGrants(v) {
		if g.Assistant == agent {
			all = append(all, g)
		}
	}
	return all
}

// checkChats asks each conversation whether the caller's agents may use it.
func checkChats(v entity.Viewer, ids []uint64) []entity.Answer[*pb.CheckAgentChatResponse] {
	var asks []*pb.CheckAgentChatRequest
	for _, id := range ids {
		asks = append(asks, &pb.CheckAgentChatRequest{ConversationId: id})
	}
	return entity.AskAll[*pb.CheckAgentChatResponse](v, asks)
}

func checkAgentChat(v *entity.View, _ *pb.CheckAgentChatRequest) (*pb.CheckAgentChatResponse, error) {
	if _, err := conversation.RequireMember(v); err != nil {
		return nil, err
	}
	return &pb.CheckAgentChatResponse{}, conversation.RequireUnencrypted(v)
}

func agentID(key pb.AgentKey) string { return agentPrefix + strconv.FormatUint(key.Number, 10) }

// findAgent returns the connected agent with the given ID, or nil.
func findAgent(v entity.Viewer, id string) (pb.AgentKey, *pb.Agent) {
	number, _ := strconv.ParseUint(strings.TrimPrefix(id, agentPrefix), 10, 64) // A malformed ID differs from agentID(key).
	key := pb.AgentKey{Number: number}
	if a, ok := agents.Get(v, key); ok && id == agentID(key) && isConnected(v, a) {
		return key, a
	}
	return key, nil
}

// isConnected reports whether an agent has neither expired nor been ended by a restore that may have lost its
// disconnection. A cutoff in the future comes from a wrong clock, and would also end new agents.
func isConnected(v entity.Viewer, a *pb.Agent) bool {
	cutoff := entity.SessionCutoff(v)
	return isUnexpired(v, a.Until) && (time.UnixMilli(a.ConnectedAt).Unix() > cutoff || cutoff > v.Now().Unix())
}

// requireAgent returns the agent with the given ID, if it may act for the caller. An error with the code Restricted
// means that the agent is still connected, and may act again later.
func requireAgent(v entity.Viewer, id string) (pb.AgentKey, *pb.Agent, error) {
	key, a := findAgent(v, id)
	if a == nil || requireAgentOwner(v) != nil {
		return key, nil, ErrAgentNotConnected
	}
	if user.ProviderSessionEnded(v) {
		return key, nil, errAgentPaused
	}
	if unmet := user.Required(v); unmet != nil {
		return key, nil, unmet
	}
	return key, a, nil
}

func refreshAgent(tx *entity.Tx, req *pb.RefreshAgentRequest) (*pb.RefreshAgentResponse, error) {
	key, a, err := requireAgent(tx, req.AgentId)
	if err != nil {
		return nil, err
	}
	switch {
	case req.Rotations >= a.Rotations: // It is greater if a restore has lost rotations.
	case req.Rotations > 0 && req.Rotations == a.Rotations-1 && tx.Now().Sub(time.UnixMilli(a.RotatedAt)).Abs() <= refreshGrace:
		return &pb.RefreshAgentResponse{Rotations: a.Rotations, Write: a.Write}, nil
	default:
		user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_TOKEN_REUSED, Detail: a.Name})
		disconnect(tx, func(k pb.AgentKey, _ *pb.Agent) bool { return k == key })
		return &pb.RefreshAgentResponse{}, nil
	}
	a = agents.Edit(tx, key)
	a.Rotations = req.Rotations + 1
	a.RotatedAt = tx.Now().UnixMilli()
	if until := tx.Now().Add(maxGrant).UnixMilli(); until-a.Until >= day.Milliseconds() { // The grants are rewritten at most once a day.
		a.Until = until
		for _, old := range grantsOfAgent(tx, req.AgentId) {
			g := grants.Edit(tx, pb.GrantKey{Number: old.Id})
			g.Until = until
			grants.Put(tx, pb.GrantKey{Number: g.Id}, g)
		}
	}
	agents.Put(tx, key, a)
	return &pb.RefreshAgentResponse{Rotations: a.Rotations, Write: a.Write}, nil
}

func listAgents(v *entity.View, _ *pb.ListAgentsRequest) (*pb.ListAgentsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ListAgentsResponse{Available: OffersAgents(v) && !user.IsMinor(v), Agreed: user.Consented(v, agentPurpose)}
	granted := map[string][]*pb.Grant{}
	for _, g := range agentGrants(v) {
		granted[g.Assistant] = append(granted[g.Assistant], g)
	}
	for key, a := range agents.Scan(v, nil) {
		if id := agentID(key); isConnected(v, a) {
			resp.Agents = append(resp.Agents, &pb.AgentItem{
				AgentId: id, Name: a.Name, RedirectHost: a.RedirectHost, Write: a.Write, ConnectedAt: a.ConnectedAt, Grants: granted[id],
			})
		}
	}
	slices.Reverse(resp.Agents)
	return resp, nil
}

func setAgentChats(tx *entity.Tx, req *pb.SetAgentChatsRequest) (*pb.SetAgentChatsResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	_, a := findAgent(tx, req.AgentId)
	if a == nil {
		return nil, ErrAgentNotConnected
	}
	return &pb.SetAgentChatsResponse{}, grantChats(tx, req.AgentId, a, req.ConversationIds)
}

func disconnectAgent(tx *entity.Tx, req *pb.DisconnectAgentRequest) (*pb.DisconnectAgentResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if deleteAgents(tx, func(key pb.AgentKey, _ *pb.Agent) bool { return agentID(key) == req.AgentId }) != nil {
		tx.Emit(&pb.GrantsChanged{})
	}
	return &pb.DisconnectAgentResponse{}, nil
}

// disconnect deletes the matching agents as a side effect of another command, and makes a restore repeat that.
func disconnect(tx *entity.Tx, which func(pb.AgentKey, *pb.Agent) bool) {
	ids := deleteAgents(tx, which)
	if len(ids) == 0 {
		return
	}
	account, _ := user.Accounts.Get(tx)
	for _, id := range ids {
		tx.RepeatAfterRestore(entity.UserCaller(tx.Self().Tenant, account.GetUserId(), ""), &pb.DisconnectAgentRequest{AgentId: id})
	}
	tx.EmitAnonymous(&pb.GrantsChanged{})
}

func everyAgent(pb.AgentKey, *pb.Agent) bool { return true }

// deleteAgents deletes the matching agents and their grants, and returns their IDs.
func deleteAgents(tx *entity.Tx, which func(pb.AgentKey, *pb.Agent) bool) (ids []string) {
	var keys []pb.AgentKey
	for key, a := range agents.Scan(tx, nil) {
		if which(key, a) {
			keys = append(keys, key)
			ids = append(ids, agentID(key))
		}
	}
	for _, key := range keys {
		agents.Delete(tx, key)
	}
	if len(ids) > 0 {
		deleteAgentGrants(tx, func(g *pb.Grant) bool { return slices.Contains(ids, g.Assistant) })
	}
	return ids
}

// deleteAgentGrants deletes the matching grants of agents, and reports whether there were any.
func deleteAgentGrants(tx *entity.Tx, which func(*pb.Grant) bool) bool {
	var keys []pb.GrantKey
	for key, g := range agentGrants(tx) {
		if which(g) {
			keys = append(keys, key)
		}
	}
	for _, key := range keys {
		grants.Delete(tx, key)
	}
	return len(keys) > 0
}

// onDialogLeft keeps an agent from regaining a chat when the user joins it again.
func onDialogLeft(tx *entity.Tx, left *pb.DialogLeft) error {
	if deleteAgentGrants(tx, func(g *pb.Grant) bool { return g.ConversationId == left.ConversationId }) {
		tx.EmitAnonymous(&pb.GrantsChanged{})
	}
	return nil
}

// onDeviceSignedOut disconnects the agents that the holder of a lost device may have approved.
func onDeviceSignedOut(tx *entity.Tx, out *pb.DeviceSignedOut) error {
	if !out.Replaced && !out.Voluntary {
		disconnect(tx, func(_ pb.AgentKey, a *pb.Agent) bool { return out.DeviceId == "" || a.Device == out.DeviceId })
	}
	return nil
}

// onCredentialsChanged disconnects all agents when the user gets a new password. An intruder can approve an agent and then
// sign out, which leaves no device for the owner to sign out. Recovery and reset links sign out all other devices, so
// onDeviceSignedOut covers them.
func onCredentialsChanged(tx *entity.Tx, _ *pb.CredentialsChanged) error {
	isNew := func(method pb.Credential_Method) bool {
		return user.Credential(tx, method).GetAddedAt() == tx.Now().UnixMilli() // The event does not name the method.
	}
	if isNew(pb.Credential_PASSWORD) || isNew(pb.Credential_SECOND_PASSWORD) {
		disconnect(tx, everyAgent)
	}
	return nil
}

// beforeRecognizeDevice covers an unrecognized device that has already signed itself out.
func beforeRecognizeDevice(tx *entity.Tx, req *pb.RecognizeDeviceRequest) error {
	if req.Stranger {
		disconnect(tx, everyAgent)
	}
	return nil
}
