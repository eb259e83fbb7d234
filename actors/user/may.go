package user

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Tables for a user's relationships and privacy rules, written by the privacy, friends, contacts and
// encounters features.
var (
	Rules      = entity.TableBy[pb.PrivacyRuleKey]()
	Exceptions = entity.TableBy[pb.PrivacyExceptionKey]()
	Blocked    = entity.TableBy[pb.BlockedPersonKey]()
	Friends    = entity.TableBy[pb.FriendKey]()
	Contacts   = entity.TableBy[pb.SavedContactKey]()
	Waves      = entity.TableBy[pb.MutualWaveKey]()

	FriendRules = entity.OneRow[pb.FriendRules]()
	AddressBook = entity.TableBy[pb.ImportedContactKey]()
)

// MaxFriendQuestions limits the questions in a user's FriendRules.
const MaxFriendQuestions = 3

var messageRequests = policy.NewBool("message_requests", true, policy.Setting[bool]{
	Profiles: map[string]bool{"easemob": false, "embedded": false},
	About:    "makes a stranger's first message a request, unless the recipient allows everyone. Turning it off affects only new accounts."})

// GenderAndInterests reports whether users can enter their gender and interests.
var GenderAndInterests = policy.NewBool("gender_and_interests", true, policy.Setting[bool]{
	Profiles: map[string]bool{"chatters": false, "embedded": false},
	About: "lets users add a gender to their profile, list their interests, and filter people nearby by both. Turning it off hides " +
		"the stored values."})

var foundByNumber = policy.NewBool("found_by_number", false, policy.Setting[bool]{
	Profiles: map[string]bool{"chatters": true},
	About: "lets anyone find a user by phone number, unless the user restricts it. If false, only the user's contacts can, which prevents enumeration. " +
		"Turning it on affects only new accounts. The chatters profile promises to tell users when a contact registers."})

// MemberDirectory reports whether users can find each other by name.
var MemberDirectory = policy.NewBool("member_directory", false, policy.Setting[bool]{
	About: "lets every user list and search all other users by name, unless they opt out or are minors. It also applies to existing " +
		"accounts. Use it for a team, a club or a family, and remember that anyone who can sign up can read the directory."})

// Requester is a user who wants to see this user's data or to contact them.
type Requester struct {
	entity.Caller
	// Acquainted reports whether the two users share a conversation in which they can see each other. The
	// calling code must determine this, because neither user's rows are sufficient.
	Acquainted bool
	// Saved reports whether the requester's phone number is in the user's address book. It applies only to
	// FIND_BY_NUMBER.
	Saved bool
	// HasLink reports whether the requester has the user's current invite link. It applies only to SEND_MESSAGE.
	HasLink bool
	// IgnoreAutoAccepted disregards a friendship that the user's rules accepted automatically.
	IgnoreAutoAccepted bool
}

// A Decision is the result of a privacy check.
type Decision struct {
	Allowed  bool
	Reason   pb.Reason
	Audience pb.Audience // the user's effective audience for the action
	Since    int64       // when the requester was blocked, in Unix milliseconds, or 0
}

// May decides whether other may perform act on this entity's user. All features must use it for privacy
// decisions. The rules govern new interactions; only a block affects an existing relationship.
//
// It reads 3 to 10 rows; see BenchmarkMay.
func May(v entity.Viewer, other Requester, act pb.PrivacyAction) Decision {
	rule := ruleFor(v, act)
	audience, reason := audienceOf(v, act, rule)
	if other.Ref() == v.Self() {
		return Decision{true, pb.Reason_SELF, audience, 0}
	}
	if v.Self().IsAssistant() {
		return Decision{act == pb.PrivacyAction_SEND_MESSAGE || act == pb.PrivacyAction_INVITE || act == pb.PrivacyAction_CREDIT, reason, audience, 0}
	}
	if b := blocked(v, other.Caller); b != nil {
		return Decision{false, pb.Reason_BLOCKED, audience, b.At}
	}
	if rule.GetExceptions() > 0 { // Skip the lookup in the common case of no exceptions.
		e, ok := Exceptions.Get(v, pb.PrivacyExceptionKey{Act: uint32(act), User: other.Number})
		if ok && e.UserId == other.User {
			return Decision{e.Allowed, pb.Reason_EXCEPTION, audience, 0}
		}
	}
	if usesAvatarRule(act, rule) {
		return May(v, other, pb.PrivacyAction_SEE_PROFILE)
	}
	allowed := inAudience(v, other, audience) || allowedByLink(v, other, act)
	if !allowed && allowedByWave(v, other.Caller, act) {
		return Decision{true, pb.Reason_WAVED, audience, 0}
	}
	return Decision{allowed, reason, audience, 0}
}

// MayRead reports whether reader may see the user's post or comment with the given audience. It does not
// check membership, following or the list of chosen readers. A kind of PUBLIC means that the reader is not
// a member.
func MayRead(v entity.Viewer, reader entity.Caller, kind pb.Readers_Kind) bool {
	switch {
	case IsErased(v) || HasBlocked(v, reader):
		return false
	case kind == pb.Readers_PUBLIC:
		return !IsMinor(v)
	}
	return kind != pb.Readers_FRIENDS || IsFriend(v, reader)
}

// ReadableSince returns the time, in Unix milliseconds, of the oldest content to which MayRead
// applies. Strangers never see content that the user posted as a minor.
func ReadableSince(v entity.Viewer, kind pb.Readers_Kind) int64 {
	if kind != pb.Readers_PUBLIC {
		return 0
	}
	age, _ := Ages.Get(v)
	return age.GetAdultSince()
}

// allowedByWave reports whether a mutual wave allows other to perform act. The permission ends if the user
// excludes other from Nearby, because the encounter is then unlisted and the user could not delete it.
func allowedByWave(v entity.Viewer, other entity.Caller, act pb.PrivacyAction) bool {
	if act != pb.PrivacyAction_SEND_MESSAGE {
		return false
	}
	w, ok := Waves.Get(v, pb.MutualWaveKey{User: other.Number})
	return ok && w.UserId == other.User && !IsMinor(v) && May(v, Requester{Caller: other}, pb.PrivacyAction_SEE_NEARBY).Allowed
}

// allowedByLink reports whether the user's invite link allows other to perform act. A link can be passed on to
// anyone, so it never widens a minor's audience.
func allowedByLink(v entity.Viewer, other Requester, act pb.PrivacyAction) bool {
	return other.HasLink && act == pb.PrivacyAction_SEND_MESSAGE && AudienceOf(v, act) != pb.Audience_NOBODY && !IsMinor(v)
}

// MayKnowWhere reports whether other may see the user in Nearby or in an encounter.
func MayKnowWhere(v *entity.View, other entity.Caller) bool {
	acquainted := AudienceOf(v, pb.PrivacyAction_SEE_NEARBY) == pb.Audience_ACQUAINTED && HasDirect(v, other)
	return May(v, Requester{Caller: other, Acquainted: acquainted}, pb.PrivacyAction_SEE_NEARBY).Allowed
}

// usesAvatarRule reports whether act falls back to the SEE_PROFILE rule.
func usesAvatarRule(act pb.PrivacyAction, rule *pb.PrivacyRule) bool {
	return act == pb.PrivacyAction_SEE_BIO && rule.GetAudience() == pb.Audience_AUDIENCE_UNSPECIFIED
}

func ruleFor(v entity.Viewer, act pb.PrivacyAction) *pb.PrivacyRule {
	rule, _ := Rules.Get(v, pb.PrivacyRuleKey{Act: uint32(act)})
	return rule
}

// MayAudience is like May for a hypothetical user whose narrowest audience is who and who has no
// exception.
func MayAudience(v entity.Viewer, who pb.Audience, act pb.PrivacyAction) Decision {
	audience, reason := audienceOf(v, act, ruleFor(v, act))
	return Decision{audience <= who && audience != pb.Audience_NOBODY, reason, audience, 0}
}

// HasBlocked reports whether the user has blocked other.
func HasBlocked(v entity.Viewer, other entity.Caller) bool { return blocked(v, other) != nil }

// blocked returns the block list entry for other, or nil.
func blocked(v entity.Viewer, other entity.Caller) *pb.BlockedPerson {
	if b, ok := Blocked.Get(v, pb.BlockedPersonKey{User: other.Number}); ok && b.UserId == other.User {
		return b
	}
	return nil
}

// AudienceOf returns the user's effective audience for act. For users under 16 it is never wider than
// CONTACTS, or NOBODY for CALL_DIRECTLY. For older minors, that cap applies only to defaults.
func AudienceOf(v entity.Viewer, act pb.PrivacyAction) pb.Audience {
	audience, _ := audienceOf(v, act, ruleFor(v, act))
	return audience
}

func audienceOf(v entity.Viewer, act pb.PrivacyAction, rule *pb.PrivacyRule) (pb.Audience, pb.Reason) {
	if usesAvatarRule(act, rule) {
		act = pb.PrivacyAction_SEE_PROFILE
		rule = ruleFor(v, pb.PrivacyAction_SEE_PROFILE)
	}
	audience := rule.GetAudience()
	chosen := rule.GetAudience() != pb.Audience_AUDIENCE_UNSPECIFIED
	if !chosen {
		audience = defaultAudience(v, act)
	}
	widestForMinor := pb.Audience_CONTACTS
	if act == pb.PrivacyAction_CALL_DIRECTLY {
		widestForMinor = pb.Audience_NOBODY
	}
	if audience < widestForMinor && IsMinor(v) && (!chosen || IsUnder16(v)) {
		return widestForMinor, pb.Reason_MINOR
	}
	return audience, pb.Reason_RULE
}

// KeepAudiences runs change, which may lift an age restriction. If the audience of a rule would
// widen as a result, it stores the previous audience as the user's choice.
func KeepAudiences(tx *entity.Tx, change func()) {
	before := make([]pb.Audience, len(pb.PrivacyAction_name))
	for act := 1; act < len(before); act++ {
		before[act] = AudienceOf(tx, pb.PrivacyAction(act))
	}
	change()
	for act := 1; act < len(before); act++ {
		if AudienceOf(tx, pb.PrivacyAction(act)) < before[act] {
			key := pb.PrivacyRuleKey{Act: uint32(act)}
			rule := Rules.Edit(tx, key)
			rule.Audience = before[act]
			Rules.Put(tx, key, rule)
		}
	}
}

// defaultAudience returns the audience of a rule that the user has not set. A tenant setting widens the
// default only if it was also in effect when the account was created.
func defaultAudience(v entity.Viewer, act pb.PrivacyAction) pb.Audience {
	switch act {
	case pb.PrivacyAction_SEE_PROFILE, pb.PrivacyAction_CREDIT, pb.PrivacyAction_SEE_NEARBY, pb.PrivacyAction_SHOW_TO_ASSISTANT,
		pb.PrivacyAction_FIND_BY_NAME:
		return pb.Audience_EVERYBODY
	case pb.PrivacyAction_SEND_MESSAGE:
		if account, exists := Accounts.Get(v); !messageRequests.Of(v) && (!exists || account.MessagesOpenByDefault) {
			return pb.Audience_EVERYBODY
		}
	case pb.PrivacyAction_SEE_GENDER, pb.PrivacyAction_SEE_NUMBER, pb.PrivacyAction_CALL_DIRECTLY:
		return pb.Audience_CONTACTS
	case pb.PrivacyAction_FIND_BY_NUMBER:
		if account, _ := Accounts.Get(v); foundByNumber.Of(v) && account.GetFoundByNumberByDefault() {
			return pb.Audience_EVERYBODY
		}
		// This prevents enumeration: acquaintances have each other's numbers, but an attacker who guesses
		// numbers is in no one's address book.
		return pb.Audience_CONTACTS
	}
	return pb.Audience_ACQUAINTED
}

// inAudience reports whether other belongs to audience. Audiences are nested, so it tries the cheapest
// sufficient check first.
//
// There is no audience of followers. Anyone can follow an open page, so followers would not fit between
// acquaintances and everyone. Content for followers is posted on the page instead.
func inAudience(v entity.Viewer, other Requester, audience pb.Audience) bool {
	switch {
	case audience == pb.Audience_EVERYBODY:
		return true
	case audience >= pb.Audience_NOBODY:
		return false
	case audience <= pb.Audience_ACQUAINTED && other.Acquainted, audience <= pb.Audience_CONTACTS && other.Saved:
		return true
	}
	f, ok := Friends.Get(v, pb.FriendKey{User: other.Number})
	return ok && f.UserId == other.User && !(other.IgnoreAutoAccepted && f.ByRule) ||
		audience <= pb.Audience_CONTACTS && (contact(v, other.Caller) != nil || isGuardian(v, other.Caller))
}

// IsClose reports whether the user has explicitly chosen other as a friend, contact or guardian, and has
// not blocked them.
func IsClose(v entity.Viewer, other entity.Caller) bool {
	return inAudience(v, Requester{Caller: other, IgnoreAutoAccepted: true}, pb.Audience_CONTACTS) && !HasBlocked(v, other)
}

// HasContact is like IsClose, but ignores blocks, so that other cannot detect one from the result.
func HasContact(v entity.Viewer, other entity.Caller) bool {
	return inAudience(v, Requester{Caller: other, IgnoreAutoAccepted: true}, pb.Audience_CONTACTS)
}

func isGuardian(v entity.Viewer, other entity.Caller) bool {
	g, ok := Guardians.Get(v)
	return ok && g.UserId == other.User
}

// IsFriend reports whether other is the user's friend.
func IsFriend(v entity.Viewer, other entity.Caller) bool {
	f, ok := Friends.Get(v, pb.FriendKey{User: other.Number})
	return ok && f.UserId == other.User
}

// contact returns the user's saved contact for other, or nil.
func contact(v entity.Viewer, other entity.Caller) *pb.SavedContact {
	if c, ok := Contacts.Get(v, pb.SavedContactKey{User: other.Number}); ok && c.UserId == other.User {
		return c
	}
	return nil
}

// ContactOutcome is the result of an attempt to message a user or to add them to a group.
type ContactOutcome int

const (
	ContactAllowed      ContactOutcome = iota // The contact is allowed.
	ContactNeedsRequest                       // The user must accept a request first.
	ContactIgnored                            // The attempt is silently dropped, as when a stranger contacts a minor.
)

// DecideContact returns the outcome when other tries to contact the user through act.
func DecideContact(v entity.Viewer, other Requester, act pb.PrivacyAction) ContactOutcome {
	switch d := May(v, other, act); {
	case d.Allowed:
		return ContactAllowed
	case d.Reason == pb.Reason_RULE && d.Audience != pb.Audience_NOBODY && !IsMinor(v):
		return ContactNeedsRequest
	default:
		return ContactIgnored
	}
}

// MayIgnoringOverrides reports whether other could perform act if there were no block or exception.
// Responses to a blocked user must match this result, so that the block stays undetectable.
func MayIgnoringOverrides(v entity.Viewer, other Requester, act pb.PrivacyAction) bool {
	return inAudience(v, other, AudienceOf(v, act)) || allowedByLink(v, other, act)
}
