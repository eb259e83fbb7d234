package cluster

import (
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/health"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// The methods of control.proto that this package answers.
var (
	inviteMethod            = transport.NewMethod(clusterpb.ControlClient.Invite, invitationCodec, transport.EmptyCodec)
	claimInvitationMethod   = transport.NewMethod(clusterpb.ControlClient.ClaimInvitation, claimCodec, transport.EmptyCodec)
	admitMethod             = transport.NewMethod(clusterpb.ControlClient.Admit, admissionCodec, transport.EmptyCodec)
	admitSetMethod          = transport.NewMethod(clusterpb.ControlClient.AdmitSet, admissionCodec, admittedSetsCodec)
	finishRollbackMethod    = transport.NewMethod(clusterpb.ControlClient.FinishRollback, transport.EmptyCodec, transport.EmptyCodec)
	removeMethod            = transport.NewMethod(clusterpb.ControlClient.Remove, nodeNameCodec, transport.EmptyCodec)
	leadMethod              = transport.NewMethod(clusterpb.ControlClient.Lead, nodeNameCodec, transport.EmptyCodec)
	addGatewayKeyMethod     = transport.NewMethod(clusterpb.ControlClient.AddGatewayKey, gatewayKeyCodec, gatewayKeyIDCodec)
	revokeGatewayKeyMethod  = transport.NewMethod(clusterpb.ControlClient.RevokeGatewayKey, gatewayKeyIDCodec, transport.EmptyCodec)
	splitMethod             = transport.NewMethod(clusterpb.ControlClient.Split, learnersCodec, halvesCodec)
	splitDoneMethod         = transport.NewMethod(clusterpb.ControlClient.SplitDone, shardsCodec, transport.BoolCodec)
	reportStatusMethod      = transport.NewMethod(clusterpb.ControlClient.ReportStatus, transport.EmptyCodec, setStatusCodec)
	compareMethod           = transport.NewMethod(clusterpb.ControlClient.Compare, transport.EmptyCodec, logIndexCodec)
	getComparisonMethod     = transport.NewMethod(clusterpb.ControlClient.GetComparison, logIndexCodec, comparisonCodec)
	onlineMethod            = transport.NewMethod(clusterpb.ControlClient.Online, usersCodec, usersCodec)
	numberTenantsMethod     = transport.NewMethod(clusterpb.ControlClient.NumberTenants, retentionHashesCodec, tenantNumbersCodec)
	syncTenantsMethod       = transport.NewMethod(clusterpb.ControlClient.SyncTenants, transport.EmptyCodec, transport.EmptyCodec)
	changedTenantsMethod    = transport.NewMethod(clusterpb.ControlClient.ChangedTenants, tenantsVersionCodec, changedTenantsCodec)
	beginSnapshotMethod     = transport.NewMethod(clusterpb.ControlClient.BeginSnapshot, snapshotIDCodec, snapshotPartCodec)
	confirmSnapshotMethod   = transport.NewMethod(clusterpb.ControlClient.ConfirmSnapshot, snapshotIDCodec, transport.BoolCodec)
	readSnapshotMethod      = transport.NewMethod(clusterpb.ControlClient.ReadSnapshot, snapshotReadCodec, pageCodec)
	releaseSnapshotMethod   = transport.NewMethod(clusterpb.ControlClient.ReleaseSnapshot, snapshotIDCodec, transport.EmptyCodec)
	replayDeadLettersMethod = transport.NewMethod(clusterpb.ControlClient.ReplayDeadLetters, transport.EmptyCodec, deadLettersCodec)
	acceptClockMethod       = transport.NewMethod(clusterpb.ControlClient.AcceptClock, transport.EmptyCodec, clockChangeCodec)
	getBudgetsMethod        = transport.NewMethod(clusterpb.ControlClient.GetBudgets, transport.TenantCodec, budgetsCodec)
	pendingEventsMethod     = transport.NewMethod(clusterpb.ControlClient.PendingEvents, pendingEventsRequestCodec, pendingEventsCodec)
)

var invitationCodec = transport.Codec[membership.InvitationRecord, *clusterpb.Invitation]{
	Encode: func(v membership.InvitationRecord) *clusterpb.Invitation {
		return &clusterpb.Invitation{
			Hash:   v.Hash,
			Until:  clusterpb.TimeToProto(v.Until),
			UsedBy: v.UsedBy,
		}
	},
	Decode: func(m *clusterpb.Invitation) membership.InvitationRecord {
		return membership.InvitationRecord{
			Hash:   m.GetHash(),
			Until:  clusterpb.TimeFromProto(m.GetUntil()),
			UsedBy: m.GetUsedBy(),
		}
	},
}

var claimCodec = transport.Codec[setupClaim, *clusterpb.InvitationClaim]{
	Encode: func(v setupClaim) *clusterpb.InvitationClaim {
		return &clusterpb.InvitationClaim{
			Secret:  v.Secret,
			Name:    v.Name,
			Machine: v.Machine,
		}
	},
	Decode: func(m *clusterpb.InvitationClaim) setupClaim {
		return setupClaim{
			Secret:  m.GetSecret(),
			Name:    m.GetName(),
			Machine: m.GetMachine(),
		}
	},
}

var admissionCodec = transport.Codec[membership.Admission, *clusterpb.Admission]{
	Encode: func(v membership.Admission) *clusterpb.Admission {
		return &clusterpb.Admission{Request: v.JoinRequest, HasKey: v.HasKey}
	},
	Decode: func(m *clusterpb.Admission) membership.Admission {
		return membership.Admission{JoinRequest: m.GetRequest(), HasKey: m.GetHasKey()}
	},
}

var admittedSetsCodec = transport.Codec[[]byte, *clusterpb.AdmitSetResponse]{
	Encode: func(v []byte) *clusterpb.AdmitSetResponse {
		return &clusterpb.AdmitSetResponse{Sets: v}
	},
	Decode: func(m *clusterpb.AdmitSetResponse) []byte {
		return m.Sets
	},
}

var nodeNameCodec = transport.Codec[string, *clusterpb.NodeName]{
	Encode: func(v string) *clusterpb.NodeName {
		return &clusterpb.NodeName{Name: clusterpb.Text(v)}
	},
	Decode: func(m *clusterpb.NodeName) string {
		return m.Name
	},
}

var gatewayKeyCodec = transport.Codec[membership.GatewayKey, *clusterpb.GatewayKey]{
	Encode: membership.GatewayKeyToProto,
	Decode: membership.GatewayKeyFromProto,
}

var gatewayKeyIDCodec = transport.Codec[string, *clusterpb.GatewayKeyID]{
	Encode: func(v string) *clusterpb.GatewayKeyID {
		return &clusterpb.GatewayKeyID{Id: clusterpb.Text(v)}
	},
	Decode: func(m *clusterpb.GatewayKeyID) string {
		return m.Id
	},
}

var learnersCodec = transport.Codec[[]string, *clusterpb.SplitRequest]{
	Encode: func(v []string) *clusterpb.SplitRequest {
		return &clusterpb.SplitRequest{Onto: v}
	},
	Decode: func(m *clusterpb.SplitRequest) []string {
		return m.Onto
	},
}

var halvesCodec = transport.Codec[[]entity.ShardRange, *clusterpb.SplitResponse]{
	Encode: func(v []entity.ShardRange) *clusterpb.SplitResponse {
		return &clusterpb.SplitResponse{Halves: clusterpb.Map(v, clusterpb.ShardsToProto)}
	},
	Decode: func(m *clusterpb.SplitResponse) []entity.ShardRange {
		return clusterpb.Map(m.Halves, clusterpb.ShardsFromProto)
	},
}

var shardsCodec = transport.Codec[entity.ShardRange, *clusterpb.ShardRange]{
	Encode: clusterpb.ShardsToProto,
	Decode: clusterpb.ShardsFromProto,
}

var setStatusCodec = transport.Codec[health.SetStatus, *clusterpb.SetStatus]{
	Encode: health.SetStatusToProto,
	Decode: health.SetStatusFromProto,
}

var logIndexCodec = transport.Codec[uint64, *clusterpb.LogIndex]{
	Encode: func(v uint64) *clusterpb.LogIndex {
		return &clusterpb.LogIndex{Index: v}
	},
	Decode: func(m *clusterpb.LogIndex) uint64 {
		return m.Index
	},
}

// comparisonCodec omits the fields that Compare sets.
var comparisonCodec = transport.Codec[*ComparisonResult, *clusterpb.GetComparisonResponse]{
	Encode: func(v *ComparisonResult) *clusterpb.GetComparisonResponse {
		if v == nil {
			return &clusterpb.GetComparisonResponse{}
		}
		c := &clusterpb.Comparison{Entry: v.Entry, Away: v.Away}
		for _, nodes := range v.Groups {
			c.Groups = append(c.Groups, &clusterpb.Comparison_Group{Nodes: nodes})
		}
		return &clusterpb.GetComparisonResponse{Comparison: c}
	},
	Decode: func(m *clusterpb.GetComparisonResponse) *ComparisonResult {
		c := m.Comparison
		if c == nil {
			return nil
		}
		return &ComparisonResult{
			Entry:  c.Entry,
			Groups: clusterpb.Map(c.Groups, (*clusterpb.Comparison_Group).GetNodes),
			Away:   c.Away,
		}
	},
}

var usersCodec = transport.Codec[[]entity.Ref, *clusterpb.Users]{
	Encode: func(v []entity.Ref) *clusterpb.Users {
		return &clusterpb.Users{Users: clusterpb.Map(v, entity.Ref.Proto)}
	},
	Decode: func(m *clusterpb.Users) []entity.Ref {
		return clusterpb.RefsFromProto(m.Users)
	},
}

var retentionHashesCodec = transport.Codec[map[string]uint64, *clusterpb.NumberTenantsRequest]{
	Encode: func(v map[string]uint64) *clusterpb.NumberTenantsRequest {
		return &clusterpb.NumberTenantsRequest{RetentionHashes: v}
	},
	Decode: func(m *clusterpb.NumberTenantsRequest) map[string]uint64 {
		return m.RetentionHashes
	},
}

var tenantNumbersCodec = transport.Codec[map[string]entity.Tenant, *clusterpb.NumberTenantsResponse]{
	Encode: func(v map[string]entity.Tenant) *clusterpb.NumberTenantsResponse {
		return &clusterpb.NumberTenantsResponse{Numbers: clusterpb.MapValues(v, func(t entity.Tenant) uint32 { return uint32(t) })}
	},
	Decode: func(m *clusterpb.NumberTenantsResponse) map[string]entity.Tenant {
		return clusterpb.MapValues(m.Numbers, func(number uint32) entity.Tenant { return entity.Tenant(number) })
	},
}

var tenantsVersionCodec = transport.Codec[uint64, *clusterpb.ChangedTenantsRequest]{
	Encode: func(v uint64) *clusterpb.ChangedTenantsRequest {
		return &clusterpb.ChangedTenantsRequest{After: v}
	},
	Decode: func(m *clusterpb.ChangedTenantsRequest) uint64 {
		return m.After
	},
}

var changedTenantsCodec = transport.Codec[[]byte, *clusterpb.ChangedTenantsResponse]{
	Encode: func(v []byte) *clusterpb.ChangedTenantsResponse {
		return &clusterpb.ChangedTenantsResponse{Tenants: v}
	},
	Decode: func(m *clusterpb.ChangedTenantsResponse) []byte {
		return m.Tenants
	},
}

var snapshotIDCodec = transport.Codec[uint64, *clusterpb.SnapshotID]{
	Encode: func(v uint64) *clusterpb.SnapshotID {
		return &clusterpb.SnapshotID{Id: v}
	},
	Decode: func(m *clusterpb.SnapshotID) uint64 {
		return m.Id
	},
}

var snapshotPartCodec = transport.Codec[snapshotPart, *clusterpb.SnapshotPart]{
	Encode: func(v snapshotPart) *clusterpb.SnapshotPart {
		return &clusterpb.SnapshotPart{
			Node:   v.Node,
			Shards: clusterpb.ShardsToProto(v.Shards),
			Index:  v.Index,
		}
	},
	Decode: func(m *clusterpb.SnapshotPart) snapshotPart {
		return snapshotPart{
			Node:   m.GetNode(),
			Shards: clusterpb.ShardsFromProto(m.GetShards()),
			Index:  m.GetIndex(),
		}
	},
}

var snapshotReadCodec = transport.Codec[snapshotRead, *clusterpb.ReadSnapshotRequest]{
	Encode: func(v snapshotRead) *clusterpb.ReadSnapshotRequest {
		return &clusterpb.ReadSnapshotRequest{Id: v.ID, Page: v.Page}
	},
	Decode: func(m *clusterpb.ReadSnapshotRequest) snapshotRead {
		return snapshotRead{ID: m.GetId(), Page: m.GetPage()}
	},
}

var pageCodec = transport.Codec[*clusterpb.ReadResult, *clusterpb.ReadResult]{
	Encode: func(v *clusterpb.ReadResult) *clusterpb.ReadResult {
		return v
	},
	Decode: func(m *clusterpb.ReadResult) *clusterpb.ReadResult {
		return m
	},
}

var deadLettersCodec = transport.Codec[int, *clusterpb.ReplayDeadLettersResponse]{
	Encode: func(v int) *clusterpb.ReplayDeadLettersResponse {
		return &clusterpb.ReplayDeadLettersResponse{Count: int64(v)}
	},
	Decode: func(m *clusterpb.ReplayDeadLettersResponse) int {
		return int(m.Count)
	},
}

var clockChangeCodec = transport.Codec[time.Duration, *clusterpb.AcceptClockResponse]{
	Encode: func(v time.Duration) *clusterpb.AcceptClockResponse {
		return &clusterpb.AcceptClockResponse{ChangeNs: int64(v)}
	},
	Decode: func(m *clusterpb.AcceptClockResponse) time.Duration {
		return time.Duration(m.ChangeNs)
	},
}

var budgetsCodec = transport.Codec[[]host.BudgetUsage, *clusterpb.GetBudgetsResponse]{
	Encode: func(v []host.BudgetUsage) *clusterpb.GetBudgetsResponse {
		return &clusterpb.GetBudgetsResponse{Budgets: clusterpb.Map(v, budgetToProto)}
	},
	Decode: func(m *clusterpb.GetBudgetsResponse) []host.BudgetUsage {
		return clusterpb.Map(m.Budgets, budgetFromProto)
	},
}

func budgetToProto(v host.BudgetUsage) *clusterpb.BudgetUsage {
	return &clusterpb.BudgetUsage{
		Resource:     v.Resource,
		Bytes:        v.Bytes,
		TenantLimit:  v.TenantLimit,
		AccountLimit: v.AccountLimit,
		Top:          clusterpb.Map(v.Top, accountUsageToProto),
	}
}

func budgetFromProto(m *clusterpb.BudgetUsage) host.BudgetUsage {
	return host.BudgetUsage{
		Resource:     m.GetResource(),
		Bytes:        m.GetBytes(),
		TenantLimit:  m.GetTenantLimit(),
		AccountLimit: m.GetAccountLimit(),
		Top:          clusterpb.Map(m.GetTop(), accountUsageFromProto),
	}
}

func accountUsageToProto(v host.AccountUsage) *clusterpb.BudgetUsage_Account {
	return &clusterpb.BudgetUsage_Account{User: v.User, Bytes: v.Bytes}
}

func accountUsageFromProto(m *clusterpb.BudgetUsage_Account) host.AccountUsage {
	return host.AccountUsage{User: m.GetUser(), Bytes: m.GetBytes()}
}

var pendingEventsRequestCodec = transport.Codec[pendingEventsRequest, *clusterpb.PendingEventsRequest]{
	Encode: func(v pendingEventsRequest) *clusterpb.PendingEventsRequest {
		return &clusterpb.PendingEventsRequest{
			Consumer: v.Consumer,
			Tenant:   uint32(v.Tenant),
			Hurry:    v.Hurry,
		}
	},
	Decode: func(m *clusterpb.PendingEventsRequest) pendingEventsRequest {
		return pendingEventsRequest{
			Consumer: m.GetConsumer(),
			Tenant:   entity.Tenant(m.GetTenant()),
			Hurry:    m.GetHurry(),
		}
	},
}

var pendingEventsCodec = transport.Codec[[]entity.JournalEntry, *clusterpb.PendingEventsResponse]{
	Encode: func(v []entity.JournalEntry) *clusterpb.PendingEventsResponse {
		return &clusterpb.PendingEventsResponse{Events: clusterpb.Map(v, transport.JournalEntryCodec.Encode)}
	},
	Decode: func(m *clusterpb.PendingEventsResponse) []entity.JournalEntry {
		return clusterpb.Map(m.Events, transport.JournalEntryCodec.Decode)
	},
}
