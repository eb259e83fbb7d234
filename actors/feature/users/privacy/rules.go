package privacy

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

func get(v *entity.View, _ *pb.GetPrivacyRequest) (*pb.GetPrivacyResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.GetPrivacyResponse{}
	for act := pb.PrivacyAction_PRIVACY_ACTION_UNSPECIFIED + 1; valid(act); act++ {
		if act == pb.PrivacyAction_SEE_GENDER && !user.GenderAndInterests.Of(v) || lacksDirectory(v, act) {
			continue
		}
		rule, _ := user.Rules.Get(v, pb.PrivacyRuleKey{Act: uint32(act)})
		resp.Settings = append(resp.Settings, &pb.PrivacySetting{
			Act: act, Audience: user.AudienceOf(v, act), Exceptions: rule.GetExceptions(),
			Chosen: rule.GetAudience() != pb.Audience_AUDIENCE_UNSPECIFIED,
		})
	}
	return resp, nil
}

// lacksDirectory reports whether act concerns a member directory that the tenant does not have.
func lacksDirectory(v entity.Viewer, act pb.PrivacyAction) bool {
	return act == pb.PrivacyAction_FIND_BY_NAME && !user.MemberDirectory.Of(v)
}

func valid(act pb.PrivacyAction) bool { return act > 0 && pb.PrivacyAction_name[int32(act)] != "" }

func require(v entity.Viewer, act pb.PrivacyAction) error {
	if !valid(act) {
		return entity.ErrFieldInvalid.With("act", "must be set to a known PrivacyAction")
	}
	return user.RequireSelf(v)
}

func set(tx *entity.Tx, req *pb.SetPrivacyRequest) (*pb.SetPrivacyResponse, error) {
	if err := require(tx, req.Act); err != nil {
		return nil, err
	}
	if pb.Audience_name[int32(req.Audience)] == "" {
		return nil, entity.ErrFieldInvalid.With("audience", "must be a known Audience")
	}
	if req.Audience != 0 && req.Audience < pb.Audience_CONTACTS && user.IsUnder16(tx) {
		return nil, errAudienceRestrictedForMinors
	}
	key := pb.PrivacyRuleKey{Act: uint32(req.Act)}
	rule := user.Rules.Edit(tx, key)
	if rule.Audience == req.Audience {
		return &pb.SetPrivacyResponse{}, nil
	}
	rule.Audience = req.Audience
	user.Rules.Put(tx, key, rule)
	tx.Emit(&pb.PrivacyChanged{Act: req.Act})
	return &pb.SetPrivacyResponse{}, nil
}

// setException changes the exceptions for several users atomically.
func setException(tx *entity.Tx, req *pb.SetPrivacyExceptionRequest) (*pb.SetPrivacyExceptionResponse, error) {
	if err := require(tx, req.Act); err != nil {
		return nil, err
	}
	switch most := maxExcepted.Of(tx); {
	case len(req.UserIds) == 0:
		return nil, entity.ErrFieldRequired.With("user_ids")
	case len(req.UserIds) > most:
		return nil, entity.ErrTooManyItems.With("user_ids", most)
	case pb.SetPrivacyExceptionRequest_Rule_name[int32(req.Rule)] == "":
		return nil, entity.ErrFieldInvalid.With("rule", "must be ALLOWED, REFUSED or RULE_UNSPECIFIED")
	}
	key := pb.PrivacyRuleKey{Act: uint32(req.Act)}
	rule := user.Rules.Edit(tx, key)
	changed := false
	for _, id := range req.UserIds {
		change, err := exceptOne(tx, req, id, rule)
		if err != nil {
			return nil, err
		}
		changed = changed || change
	}
	if most := maxExceptions.Of(tx); int(rule.Exceptions) > most && req.Rule != pb.SetPrivacyExceptionRequest_RULE_UNSPECIFIED {
		return nil, errTooManyPrivacyExceptions.With(most)
	}
	if changed {
		user.Rules.Put(tx, key, rule)
		for _, id := range req.UserIds {
			user.SyncRelation(tx, tx.Person(id).Number)
		}
		tx.Emit(&pb.PrivacyChanged{Act: req.Act})
	}
	return &pb.SetPrivacyExceptionResponse{}, nil
}

// exceptOne changes one user's exception, and updates the rule's exception count.
func exceptOne(tx *entity.Tx, req *pb.SetPrivacyExceptionRequest, id string, rule *pb.PrivacyRule) (changed bool, err error) {
	other, err := user.RequireOther(tx, id)
	if err != nil {
		return false, err
	}
	key := pb.PrivacyExceptionKey{Act: uint32(req.Act), User: other.Number}
	old, had := user.Exceptions.Get(tx, key)
	allowed := req.Rule == pb.SetPrivacyExceptionRequest_ALLOWED
	switch ends := req.Rule == pb.SetPrivacyExceptionRequest_RULE_UNSPECIFIED; {
	case ends && !had, !ends && had && old.Allowed == allowed:
		return false, nil
	case ends:
		user.Exceptions.Delete(tx, key)
		rule.Exceptions--
		return true, nil
	case !had:
		rule.Exceptions++
	}
	user.Exceptions.Put(tx, key, &pb.PrivacyException{UserId: id, Allowed: allowed})
	return true, nil
}

// beforeForgetRelation deletes the exceptions that grant access to an erased user. Exceptions that deny
// access are kept.
func beforeForgetRelation(tx *entity.Tx, req *pb.ForgetRelationRequest) error {
	for act, rule := range user.Rules.Scan(tx, nil) {
		key := pb.PrivacyExceptionKey{Act: act.Act, User: req.User}
		if e, _ := user.Exceptions.Get(tx, key); e.GetAllowed() {
			user.Exceptions.Delete(tx, key)
			user.Rules.Put(tx, act, &pb.PrivacyRule{Audience: rule.Audience, Exceptions: rule.Exceptions - 1})
			tx.Emit(&pb.PrivacyChanged{Act: pb.PrivacyAction(act.Act)})
		}
	}
	return nil
}

func listExceptions(v *entity.View, req *pb.PrivacyExceptionsRequest) (*pb.PrivacyExceptionsResponse, error) {
	if err := require(v, req.Act); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.PrivacyExceptionsResponse{}
	act := uint32(req.Act)
	rows := user.Exceptions.ScanAfter(v, pb.PrivacyExceptionByAct(act), pb.PrivacyExceptionKey{Act: act, User: after})
	resp.Exceptions, resp.Cursor = entity.TakePage(rows, limit, func(k pb.PrivacyExceptionKey) uint64 { return k.User })
	return resp, nil
}
