package sim

import (
	"bytes"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// canary is a marker string that appears only in the data of users who will be erased, including other
// users' contact names for them. No row may contain it after the erasure.
const canary = "a canary"

// runErasures follows the random steps. It erases users while calls continue, including their own, and
// while tells are delayed, the power fails and clocks jump. It then checks that none of their data
// remains, even after restoring a backup taken at a random point. The oracle is disabled, because it
// cannot model reused user IDs.
func (d *driver) runErasures(steps int) {
	w := d.w
	w.check.oracleOff = true
	var all []entity.Caller
	var growing []*pb.WriteAnswerRequest
	for _, name := range []string{"east", "west"} {
		t, _ := w.core.Tenant(name)
		user := d.pick(userIDs...)
		who := entity.UserCaller(t, user, devices[0])
		messages := policy.KeyOf("account_delete_messages").Value(w.policies[name]).(bool)
		d.writeCanary(who, messages)
		d.writeCanaryReports(who, messages)
		d.writeCanaryMeetups(who)
		d.writeCanaryFile(who)
		d.writeCanaryAgent(who)
		d.submit(who, "Accounts.SetIdleDays", &pb.SetIdleDaysRequest{Days: 730}) // Random calls reach it once in hundreds of runs.
		all = append(all, who)
		growing = append(growing, d.writeCanaryQuestions(who))
	}
	suspended := d.signInCaller(signInUsers[0]) // Erasing a suspended user bans their email address.
	d.submit(suspended, "Users.Suspend", &pb.SuspendUserRequest{UserId: suspended.User, Reason: "spam"})
	all = append(all, suspended)
	var copied *backup
	begin, copyAt := w.rng.IntN(steps+1), w.rng.IntN(steps+1)
	for i := 0; i <= steps && w.failure == nil; i++ {
		if i == copyAt {
			copied = w.backUp()
		}
		if i == begin {
			for _, who := range all {
				d.submit(who, "Accounts.Delete", &pb.DeleteAccountRequest{UserId: who.User})
			}
		}
		if n := w.rng.IntN(100); n < len(growing) {
			d.writeNextChunk(all[n].Tenant, growing[n])
		}
		if err := d.step(); err != nil {
			w.fail("during erasure: %w", err)
		}
	}
	w.settle()
	w.now = w.real
	w.acceptClock()
	for _, who := range all { // The deletion may have been canceled or lost in a crash.
		d.submit(who, "Accounts.Erase", &pb.EraseAccountRequest{})
	}
	d.checkErased()
	d.compareFiles()
	d.findUnreadableContent()
	if w.failure != nil {
		return
	}
	if err := d.restore(copied); err != nil {
		w.fail("%w", err)
		return
	}
	d.checkErased()
}

// checkErased waits for all erasures to finish and then searches for leftover data.
func (d *driver) checkErased() {
	w := d.w
	for range 3 {
		w.settle()
		w.sweep()
		w.advance(time.Minute)
	}
	d.closeStaffReports()
	if w.failure == nil {
		d.verify()
		d.findCanary()
	}
}

// writeCanary makes a user write the canary to every kind of personal data. It sends messages only if the
// policy erases them, and skips channels, whose admin log can keep a copy of an unsigned post.
func (d *driver) writeCanary(who entity.Caller, messages bool) {
	text := pb.TextContent(canary)
	name := canary
	d.submit(who, "Devices.Connect", &pb.ConnectDeviceRequest{Model: canary, IssuedAt: d.w.core.Now().Unix(), PhoneNumber: firstNumber})
	d.submit(who, "Logins.StoreCredential", &pb.StoreCredentialRequest{
		Proved: &pb.VerifiedProof{
			Credential: &pb.Credential{Method: pb.Credential_MAIL, Name: "+" + who.User, Label: canary},
		},
	})
	d.submit(who, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &name, Bio: &name})
	d.submit(who, "Accessories.Pair", &pb.PairAccessoryRequest{Fingerprint: []byte(canary + canary), Name: canary})
	d.submit(who, "Consents.Give", &pb.GiveConsentRequest{Purpose: "encounters", Version: 1})
	d.submit(who, "Encounters.Report", &pb.ReportMeetingsRequest{Part: d.currentDayPart(), Words: [][]byte{[]byte(canary + canary)}})
	d.submit(who, "Consents.Give", &pb.GiveConsentRequest{Purpose: "translation", Version: 1})
	d.submit(who, "Translations.Spend", &pb.SpendTranslationRequest{Amount: 100})
	for _, other := range userIDs {
		d.submit(who, "Contacts.Save", &pb.SaveContactRequest{UserId: other, FirstName: canary})
		them := entity.UserCaller(who.Tenant, other, who.Device)
		d.submit(them, "Contacts.Save", &pb.SaveContactRequest{UserId: who.User, FirstName: canary})
		d.submit(who, "Friends.SendRequest", &pb.SendFriendRequest{UserId: other, Text: canary})
		d.submit(who, "Directs.Open", &pb.OpenDirectRequest{UserId: other})
	}
	for _, t := range d.conversations() {
		if id := t.ref.ID; t.ref.Tenant == who.Tenant && t.isMember(who.User) {
			d.submit(who, "Dialogs.SetDraft", &pb.SetDraftRequest{ConversationId: id, Text: canary})
			if messages && !t.channel {
				at := d.w.core.Now().Add(24 * time.Hour).UnixMilli()
				d.submit(who, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: id, Content: text, At: at})
				d.submit(who, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: text})
			}
		}
	}
	d.w.settle()
}

// submit makes a call as the given user. Internal methods are allowed.
func (d *driver) submit(who entity.Caller, method string, req proto.Message) {
	m := d.w.reg.ByName(method)
	to := who.Ref()
	if !m.Internal {
		c, refused := d.w.reg.NewCall(m, who, req)
		if refused != nil {
			return // For example, a user cannot message themselves.
		}
		to = c.To
	}
	d.w.trace("%s %s %v", who.User, method, req)
	d.w.check.submit(&entity.Call{Method: m, To: to, Caller: who, Req: req})
}

// findCanary searches every row for the canary.
func (d *driver) findCanary() {
	for _, key := range d.w.check.durable.keys {
		if bytes.Contains(d.w.check.durable.rows[key], []byte(canary)) {
			d.w.fail("row %x still contains an erased user's data: %q", key, d.w.check.durable.rows[key])
			return
		}
	}
}
