package assistants

import (
	"cmp"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxAsked limits a user's open questions across all conversations and the AI API.
	maxAsked = 16
	// maxKeptBytes limits the recorded text of a question, and separately the text of its answer.
	maxKeptBytes = 4 << 10
	// openFor is the TTL of an open question, in case a crash prevents its outcome from being recorded.
	openFor = maxAnswerTime + time.Minute
	// deleteTextsBatch limits how many UseTexts rows one Step deletes.
	deleteTextsBatch = 200
	// A user can provoke a failure, so at most maxRefunds of the day's last refundWindow questions are refunded.
	maxRefunds   = 10
	refundWindow = 100
	// maxUsesScanned limits a scan that skips the records of other assistants or agents. It is half of the lowest step_reads.
	maxUsesScanned = 1000
)

var (
	openQuestions  = entity.TableBy[pb.OpenQuestionKey]()
	questionCounts = entity.OneRow[pb.QuestionQuota]()
	uses           = entity.TableBy[pb.AssistantUseKey]()
	useTexts       = entity.TableBy[pb.UseTextsKey]()
	kept           = entity.TableBy[pb.KeptQuestionKey]()
)

func admit(tx *entity.Tx, req *pb.AdmitQuestionRequest) (*pb.AdmitQuestionResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	a := tx.Policy().Assistant(req.Assistant)
	if a == nil {
		return nil, errAssistantNotFound
	}
	closeCrashed(tx, req.ServerStartedAt)
	resp := &pb.AdmitQuestionResponse{Strict: user.IsMinor(tx)}
	earlier := 0
	for key, q := range openQuestions.Scan(tx, nil) {
		if left := time.UnixMilli(q.Until).Sub(tx.Now()); left <= 0 || left > 2*openFor {
			continue // The row has expired, or was written while the clock was far ahead.
		}
		earlier++
		if q.ConversationId != 0 && q.ConversationId == req.ConversationId && q.Question == req.Question {
			resp.Use = key.Number
			resp.Grants = q.Grants
			if q.Withdrawn {
				resp.Refusal = pb.Generated_WITHDRAWN
			} else if !user.Consented(tx, askPurpose) { // The server restarted with a different provider.
				resp.Refusal = pb.Generated_NO_CONSENT
			}
			return resp, nil
		}
	}
	switch {
	case !user.Consented(tx, askPurpose):
		resp.Refusal = pb.Generated_NO_CONSENT
	case user.IsSuspended(tx):
		resp.Refusal = pb.Generated_REFUSED
	case questionsLeft(tx) == 0:
		resp.Refusal = pb.Generated_QUOTA_EXCEEDED
	case earlier >= maxAsked:
		resp.Refusal = pb.Generated_BUSY
	default:
		resp.Grants = useGrants(tx, a, req)
		resp.Use = record(tx, a, req, resp.Grants)
	}
	return resp, nil
}

// closeCrashed marks AI API questions left open by an earlier server process as failed.
func closeCrashed(tx *entity.Tx, serverStartedAt int64) {
	var crashed []pb.OpenQuestionKey
	for key, q := range openQuestions.Scan(tx, nil) {
		if q.ConversationId == 0 && q.ServerStartedAt != serverStartedAt {
			crashed = append(crashed, key)
		}
	}
	for _, key := range crashed {
		openQuestions.Delete(tx, key)
		if use := uses.Edit(tx, useKey(key.Number)); use.At != 0 {
			use.Ending = pb.Generated_FAILED
			uses.Put(tx, useKey(key.Number), use)
		}
	}
}

func dailyQuota(v entity.Viewer) user.DailyQuota {
	if user.IsMinor(v) {
		return user.DailyQuota(min(questionsPerDay.Of(v), minorQuestionsPerDay.Of(v)))
	}
	return user.DailyQuota(questionsPerDay.Of(v))
}

func questionsLeft(v entity.Viewer) int {
	count, _ := questionCounts.Get(v)
	if quota := dailyQuota(v); quota > 0 {
		return quota.Remaining(v.Now(), count.GetCountsUntil())
	}
	return 0
}

// useGrants returns the grants that apply to a question, and consumes the single-use grants among them. AI
// API requests never use single-use grants.
func useGrants(tx *entity.Tx, a *pb.AssistantItem, req *pb.AdmitQuestionRequest) []*pb.Grant {
	all := slices.DeleteFunc(validGrants(tx), func(g *pb.Grant) bool {
		return g.Assistant != a.UserId || !slices.Contains(a.Scopes, g.Scope) || req.ConversationId == 0 && !forTools(g, req) ||
			req.InGroup && g.ConversationId != req.ConversationId || g.Scope == pb.Grant_AREA && user.IsMinor(tx)
	})
	for _, g := range all {
		if g.Once {
			grants.Delete(tx, pb.GrantKey{Number: g.Id})
			tx.Emit(&pb.GrantsChanged{})
		}
	}
	return all
}

// forTools reports whether an AI API request can use g. The API's tools can only read messages.
func forTools(g *pb.Grant, req *pb.AdmitQuestionRequest) bool {
	return req.WithTools && !g.Once && (g.Scope == pb.Grant_CONVERSATION || g.Scope == pb.Grant_MESSAGES)
}

// record charges a question to the quota and creates its usage record. It returns the record's number.
func record(tx *entity.Tx, a *pb.AssistantItem, req *pb.AdmitQuestionRequest, granted []*pb.Grant) uint64 {
	now := tx.Now()
	number := nextUseNumber(tx)
	count := questionCounts.Edit(tx)
	count.CountsUntil = dailyQuota(tx).Use(now, count.CountsUntil)
	questionCounts.Put(tx, count)
	use := &pb.AssistantUse{At: now.UnixMilli(), Assistant: a.UserId, Model: a.Model, ByApi: req.ConversationId == 0}
	for _, g := range granted {
		if !slices.Contains(use.Scopes, g.Scope) {
			use.Scopes = append(use.Scopes, g.Scope)
		}
	}
	uses.Put(tx, useKey(number), use)
	q := &pb.OpenQuestion{ConversationId: req.ConversationId, Question: req.Question, Grants: granted, Until: now.Add(openFor).UnixMilli()}
	if use.ByApi {
		q.ServerStartedAt = req.ServerStartedAt
	} else if !req.InGroup && keepsTexts(tx) {
		kept.Put(tx, keptKey(q), &pb.KeptQuestion{Use: number, At: use.At})
	}
	openQuestions.Put(tx, pb.OpenQuestionKey{Number: number}, q)
	return number
}

// nextUseNumber returns the number of a new usage record: the current Unix millisecond, incremented until it is unique.
func nextUseNumber(tx *entity.Tx) uint64 {
	number := uint64(tx.Now().UnixMilli())
	for uses.Has(tx, useKey(number)) {
		number++
	}
	return number
}

func useKey(number uint64) pb.AssistantUseKey {
	return pb.AssistantUseKey{Hour: entity.Hour(time.UnixMilli(int64(number))), Number: number}
}

func keptKey(q *pb.OpenQuestion) pb.KeptQuestionKey {
	return pb.KeptQuestionKey{Conversation: q.ConversationId, Seq: q.Question}
}

func keepsTexts(v entity.Viewer) bool { return user.Consented(v, improvePurpose) && !user.IsMinor(v) }

// recordOutcome completes a usage record. It stores the texts only for adults who consented before asking,
// and never for a deleted message. Questions in groups are excluded too, because every revocation there would need a
// tell to the author.
func recordOutcome(tx *entity.Tx, req *pb.RecordOutcomeRequest) (*pb.RecordOutcomeResponse, error) {
	key := useKey(req.Use)
	q, ok := openQuestions.Get(tx, pb.OpenQuestionKey{Number: req.Use})
	if !ok {
		return &pb.RecordOutcomeResponse{}, nil
	}
	openQuestions.Delete(tx, pb.OpenQuestionKey{Number: req.Use})
	begun, ok := uses.Get(tx, key)
	if !ok || req.Outcome == nil {
		return &pb.RecordOutcomeResponse{}, nil
	}
	use := proto.CloneOf(req.Outcome)
	use.At = begun.At
	use.Assistant = begun.Assistant
	use.Model = begun.Model
	use.ByApi = begun.ByApi
	use.Scopes = begun.Scopes
	if q.Withdrawn {
		use.Ending = pb.Generated_WITHDRAWN
	}
	uses.Put(tx, key, use)
	if !use.ByApi && isServerFailure(use.Ending) && recentFailures(tx) <= maxRefunds {
		refund(tx, q)
	}
	leads, _ := kept.Get(tx, keptKey(q))
	if req.Texts != nil && !q.Withdrawn && keepsTexts(tx) && user.LastConsent(tx, improvePurpose.Name).At <= use.At &&
		(use.ByApi || leads.GetUse() == req.Use) {
		useTexts.Put(tx, pb.UseTextsKey(key), &pb.UseTexts{
			Question: entity.Truncate(req.Texts.Question, maxKeptBytes), Answer: entity.Truncate(req.Texts.Answer, maxKeptBytes),
		})
	}
	return &pb.RecordOutcomeResponse{}, nil
}

func isServerFailure(ending pb.Generated_Ending) bool {
	return ending == pb.Generated_FAILED || ending == pb.Generated_SILENT || ending == pb.Generated_UNREVIEWED
}

// recentFailures counts the failed answers among the last refundWindow questions of the past day.
func recentFailures(v entity.Viewer) (failures int) {
	since := v.Now().Add(-day).UnixMilli()
	read := 0
	questions := 0
	for _, use := range uses.ScanBefore(v, pb.AssistantUseKey{Hour: math.MaxUint32}) {
		read++
		if use.AgentTool == "" {
			questions++
		}
		if read > maxUsesScanned || questions > refundWindow || use.At < since {
			break
		}
		if isServerFailure(use.Ending) {
			failures++
		}
	}
	return failures
}

// refund returns a question's share of the quota and its single-use grants, so that the user can ask again. The grants
// keep their expiry.
func refund(tx *entity.Tx, q *pb.OpenQuestion) {
	if count, ok := questionCounts.Get(tx); ok && dailyQuota(tx) > 0 {
		questionCounts.Put(tx, &pb.QuestionQuota{CountsUntil: dailyQuota(tx).UseMany(tx.Now(), count.CountsUntil, -1)})
	}
	for _, g := range q.Grants {
		if g.Once && g.Until > tx.Now().UnixMilli() && len(validGrants(tx)) < maxGrants {
			grants.Put(tx, pb.GrantKey{Number: g.Id}, proto.CloneOf(g))
			tx.EmitAnonymous(&pb.GrantsChanged{})
		}
	}
}

// forfeit keeps refund from returning the matching single-use grants of open questions. The answers can still use them
// until they expire.
func forfeit(tx *entity.Tx, which func(*pb.Grant) bool) {
	matches := func(g *pb.Grant) bool { return g.Once && which(g) }
	var keys []pb.OpenQuestionKey
	for key, q := range openQuestions.Scan(tx, nil) {
		if slices.ContainsFunc(q.Grants, matches) {
			keys = append(keys, key)
		}
	}
	for _, key := range keys {
		q := openQuestions.Edit(tx, key)
		for _, g := range q.Grants {
			g.Once = g.Once && !matches(g)
		}
		openQuestions.Put(tx, key, q)
	}
}

func forgetTexts(tx *entity.Tx, req *pb.ForgetUseTextsRequest) (*pb.ForgetUseTextsResponse, error) {
	var page []pb.KeptQuestionKey
	in := req.ConversationId
	for key := range kept.ScanRange(tx, pb.KeptQuestionKey{Conversation: in, Seq: req.From}, pb.KeptQuestionKey{Conversation: in, Seq: req.Through + 1}) {
		if len(page) == deleteTextsBatch {
			tx.Continue(&pb.ForgetUseTextsRequest{ConversationId: in, From: key.Seq, Through: req.Through})
			break
		}
		page = append(page, key)
	}
	for _, key := range page {
		row, _ := kept.Get(tx, key)
		useTexts.Delete(tx, pb.UseTextsKey(useKey(row.Use)))
		kept.Delete(tx, key)
	}
	return &pb.ForgetUseTextsResponse{}, nil
}

// isQuestionOpen lets the AI API detect a revoked grant or a suspended user. Its answers have no
// conversation that could abort them.
func isQuestionOpen(v *entity.View, req *pb.IsQuestionOpenRequest) (*pb.IsQuestionOpenResponse, error) {
	q, ok := openQuestions.Get(v, pb.OpenQuestionKey{Number: req.Use})
	return &pb.IsQuestionOpenResponse{Yes: ok && !q.Withdrawn && user.Consented(v, askPurpose) && (q.ConversationId != 0 || !user.IsSuspended(v))}, nil
}

func listUsage(v *entity.View, req *pb.ListUsageRequest) (*pb.ListUsageResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return pageOfUses(v, req.Assistant, req.Cursor, req.Limit)
}

func audit(tx *entity.Tx, req *pb.AuditUsageRequest) (*pb.ListUsageResponse, error) {
	if err := user.RequireKnown(tx, req.UserId); err != nil {
		return nil, err
	}
	user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_QUESTIONS_AUDITED, At: tx.Now().Truncate(time.Hour).UnixMilli()})
	return pageOfUses(tx, "", req.Cursor, req.Limit)
}

// pageOfUses returns the records of one assistant or agent, or of all if assistant is empty.
func pageOfUses(v entity.Viewer, assistant, cursor string, limit uint32) (*pb.ListUsageResponse, error) {
	last, items, err := entity.ParsePage(v, cursor, limit)
	if err != nil {
		return nil, err
	}
	before := pb.AssistantUseKey{Hour: math.MaxUint32}
	if last != 0 {
		before = useKey(last)
	}
	resp := &pb.ListUsageResponse{}
	skipped := 0
	stoppedAt := ""
	resp.Uses, resp.Cursor = entity.TakePage(func(yield func(pb.AssistantUseKey, *pb.UseItem) bool) {
		for key, use := range uses.ScanBefore(v, before) {
			if assistant != "" && use.Assistant != assistant {
				skipped++
				if skipped == maxUsesScanned {
					stoppedAt = entity.Cursor(key.Number)
					return
				}
				continue
			}
			if texts, _ := useTexts.Get(v, pb.UseTextsKey(key)); !yield(key, &pb.UseItem{Use: use, Texts: texts}) {
				return
			}
		}
	}, items, func(key pb.AssistantUseKey) uint64 { return key.Number })
	resp.Cursor = cmp.Or(resp.Cursor, stoppedAt)
	return resp, nil
}
