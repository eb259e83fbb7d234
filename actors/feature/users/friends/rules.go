package friends

import (
	"cmp"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

func rulesOf(v *entity.View, req *pb.FriendRulesRequest) (*pb.FriendRulesResponse, error) {
	chosen, err := rulesFor(v, req.UserId)
	if err != nil {
		return nil, err
	}
	resp := &pb.FriendRulesResponse{Rule: chosen.Rule}
	for _, q := range chosen.Questions {
		resp.Questions = append(resp.Questions, q.Text)
		resp.Images = append(resp.Images, q.Image)
	}
	if cmp.Or(resp.Images...) == "" || user.IsMinor(v) && !user.May(v, user.Requester{Caller: v.Caller()}, pb.PrivacyAction_SEE_PROFILE).Allowed {
		resp.Images = nil
	}
	return resp, nil
}

// rulesFor returns the user's rules as they apply to the caller. A blocked caller sees a rule that needs
// approval, so their undelivered request simply looks unanswered.
func rulesFor(v entity.Viewer, id string) (*pb.FriendRules, error) {
	if account, _ := user.Accounts.Get(v); account.GetUserId() != id {
		return nil, user.ErrNotFound.With(id)
	}
	chosen := user.FriendRules.Edit(v)
	if chosen.Rule == pb.FriendRules_RULE_UNSPECIFIED || user.HasBlocked(v, v.Caller()) {
		requireApproval(chosen)
	}
	return chosen, nil
}

// requireApproval changes the rules so that they accept no request automatically.
func requireApproval(r *pb.FriendRules) {
	switch r.Rule {
	case pb.FriendRules_RULE_UNSPECIFIED, pb.FriendRules_AT_ONCE:
		r.Rule = pb.FriendRules_CONFIRM
	case pb.FriendRules_ANSWER:
		r.Rule = pb.FriendRules_REVIEW
	}
}

func setRules(tx *entity.Tx, req *pb.SetFriendRulesRequest) (*pb.SetFriendRulesResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if err := validateRules(req); err != nil {
		return nil, err
	}
	if autoAccepts(req.Rule) && user.IsUnder16(tx) {
		return nil, errFriendApprovalRequired
	}
	old, _ := user.FriendRules.Get(tx)
	if old.GetRule() == req.Rule && len(old.GetQuestions()) == 0 && len(req.Questions) == 0 {
		return &pb.SetFriendRulesResponse{}, nil
	}
	chosen := &pb.FriendRules{Rule: req.Rule, At: tx.Now().UnixMilli()}
	for i, q := range req.Questions {
		question := &pb.FriendRules_Question{Text: q.Question, Image: q.Image}
		if req.Rule == pb.FriendRules_ANSWER {
			question.Answer = hashAnswer(tx, chosen.At, i, q.Answer)
		}
		chosen.Questions = append(chosen.Questions, question)
	}
	user.FriendRules.Put(tx, chosen)
	for key, p := range pending.Scan(tx, nil) {
		if len(p.Answers) > 0 { // These answers were for the old questions.
			p = proto.CloneOf(p)
			p.Answers = nil
			pending.Put(tx, key, p)
		}
	}
	tx.Emit(&pb.FriendRulesChanged{})
	return &pb.SetFriendRulesResponse{}, nil
}

// autoAccepts reports whether rule accepts requests without the user's approval.
func autoAccepts(rule pb.FriendRules_Rule) bool {
	return rule == pb.FriendRules_AT_ONCE || rule == pb.FriendRules_ANSWER
}

func validateRules(req *pb.SetFriendRulesRequest) error {
	asks := req.Rule == pb.FriendRules_ANSWER || req.Rule == pb.FriendRules_REVIEW
	switch {
	case pb.FriendRules_Rule_name[int32(req.Rule)] == "":
		return entity.ErrFieldInvalid.With("rule", "must be AT_ONCE, CONFIRM, ANSWER, REVIEW or NEVER")
	case asks && (len(req.Questions) == 0 || len(req.Questions) > user.MaxFriendQuestions):
		return errInvalidFriendQuestionCount.With(user.MaxFriendQuestions)
	case !asks && len(req.Questions) > 0:
		return entity.ErrFieldInvalid.With("questions", "must be empty unless rule is ANSWER or REVIEW")
	}
	for _, q := range req.Questions {
		if err := validateText(q.Question, q.Answer); err != nil {
			return err
		}
		if normalized(q.Question) == "" {
			return errFriendQuestionEmpty
		}
		if (req.Rule == pb.FriendRules_ANSWER) != (normalized(q.Answer) != "") {
			return errInvalidFriendQuestionAnswer
		}
	}
	return nil
}

// validateText validates questions, answers and request texts.
func validateText(all ...string) error {
	for _, text := range all {
		if utf8.RuneCountInString(text) > maxTextChars {
			return errFriendTextTooLong.With(maxTextChars)
		}
		if strings.ContainsFunc(text, unicode.IsControl) {
			return errInvalidFriendText
		}
	}
	return nil
}

// applyRules runs on the recipient of a friend request.
func applyRules(v *entity.View, req *pb.ApplyFriendRulesRequest) (*pb.ApplyFriendRulesResponse, error) {
	chosen, err := rulesFor(v, req.UserId)
	if err != nil {
		return nil, err
	}
	if chosen.Rule == pb.FriendRules_NEVER {
		return nil, errFriendRequestsDisabled
	}
	if len(req.Answers) != len(chosen.Questions) {
		return nil, errFriendAnswersRequired.With(len(chosen.Questions))
	}
	resp := &pb.ApplyFriendRulesResponse{
		Joins: autoAccepts(chosen.Rule) && requireRoom(v) == nil, // If the friend list is full, the request stays pending.
		Reads: chosen.Rule == pb.FriendRules_REVIEW,
	}
	who := user.Requester{Caller: v.Caller(), Acquainted: user.HasDirect(v, v.Caller())}
	resp.WithoutText = user.DecideContact(v, who, pb.PrivacyAction_SEND_MESSAGE) == user.ContactIgnored
	resp.Unheard = resp.WithoutText && user.IsMinor(v) && !req.Minor
	for i, q := range chosen.Questions {
		// Compare every answer, so that timing does not reveal which one is wrong.
		if chosen.Rule == pb.FriendRules_ANSWER && !hmac.Equal(hashAnswer(v, chosen.At, i, req.Answers[i]), q.Answer) {
			resp.Wrong, resp.Joins = true, false
		}
	}
	return resp, nil
}

// answerRounds is the PBKDF2 iteration count, about 1 ms per guess. Answers are short enough for an
// attacker with the disk to brute-force anyway, so more rounds would mostly cost server time.
const answerRounds = 5000

// hashAnswer returns a salted hash of an answer, keyed with the store's secret.
func hashAnswer(v entity.Viewer, at int64, question int, answer string) []byte {
	salt := v.KeyedHash("salt of an answer", v.Self().String(), strconv.FormatInt(at, 10), strconv.Itoa(question))
	sealed := v.KeyedHash("answer", string(salt), normalized(answer))
	hash, err := pbkdf2.Key(sha256.New, string(sealed), salt, answerRounds, sha256.Size)
	if err != nil {
		panic(err) // The arguments are constant.
	}
	return hash
}

// normalized returns text in the form used for comparison: NFKC-normalized, case-folded and without
// spaces.
func normalized(text string) string {
	text = strings.Join(strings.Fields(norm.NFKC.String(text)), "")
	return norm.NFKC.String(cases.Fold().String(text))
}
