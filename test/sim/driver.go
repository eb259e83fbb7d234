package sim

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// The pools of users and devices are small, so that calls collide.
var (
	userIDs = []string{"ann", "bob", "cat", "dan"}
	devices = []string{"phone", "laptop"}
)

// driver generates random calls to every method. Most calls are plausible, such as a member acting in
// their own conversation, but some are deliberately invalid.
type driver struct {
	w       *world
	steps   int            // random actions so far
	sent    []*entity.Call // recent commands with a request ID, for retries
	nonce   int
	methods []*entity.Method // all methods, sorted by name

	conv             *conversationModel      // target of the next call; may be nil
	by               entity.Ref              // caller of the next call
	planned          []*entity.Call          // queued scenario calls; a nil element is a pause
	incomplete       map[*entity.Call]func() // see planLate
	item             uint64                  // scheduled message for the next call; zero means random
	encounterPending bool                    // planEncounter has run, and planWaves should follow

	features    []entity.Feature
	customHints map[string]Hints // Run.Hints
	hints       Hints            // hints for the next call's feature
	marked      uint64           // target seq for the next call; zero means random
}

const (
	// maxSent limits the calls that are kept for retries.
	maxSent = 64
	// maxGroups limits the groups and channels that a driver creates, so that each gets plenty of
	// activity.
	maxGroups = 4
)

// next returns a new call or a retry, possibly with a different body. It returns nil for a pause, or if
// the gateway would reject the call.
func (d *driver) next() *entity.Call {
	if len(d.planned) > 0 && !d.oneIn(4) {
		c := d.planned[0]
		d.planned = d.planned[1:]
		if c == nil {
			d.w.settle()
		} else if complete := d.incomplete[c]; complete != nil {
			complete()
		}
		return c
	}
	for _, scenario := range []struct {
		once int // the scenario starts with probability 1/once
		plan func()
	}{
		{50, d.planLargeGroup},
		{80, d.planFriendship},
		{80, d.planFollow},
		{50, d.planGuardian},
		{100, d.planContactImport},
		{80, d.planSignIn},
		{400, d.planUsername},
		{200, d.planDeclineInvitation},
		{120, d.planEncounter},
		{4, d.planWaves},
		{200, d.planAccessories},
		{400, d.planDiagnostics},
		{400, d.planMetering},
		{300, d.planPremium},
		{300, d.planApp},
		{300, d.planCampaign},
		{100, d.planNearby},
		{50, d.planPlace},
		{100, d.planAuthorActions},
		{200, d.planAdminActions},
		{40, d.planUpload},
		{1, d.planUploadSteps},
		{150, d.planRoom},
		{50, d.planRestriction},
		{120, d.planJoinRequests},
		{80, d.planLiveLocation},
		{1, d.planLiveMoves},
		{80, d.planTribe},
		{50, d.planPosts},
		{40, d.planComments},
		{150, d.planThread},
		{500, d.planAbandonment},
		{100, d.planTribeAdmin},
		{15, d.planCaseDecisions},
		{150, d.planPushRegistration},
		{300, d.planDiscovery},
		{500, d.planObjection},
		{500, d.planHold},
		{600, d.planPurchase},
		{400, d.planBackendUsers},
		{70, d.planPublicChat},
		{25, d.planMeetup},
		{4, d.planRSVPs},
		{300, d.planServiceMessage},
		{50, d.planQuestion},
		{300, d.planAppeal},
		{1, d.planAnswer},
		{60, d.planModelRead},
		{200, d.planEncryptedGroup},
		{200, d.planMailbox},
		{300, d.planChannel},
		{300, d.planSupportCase},
		{600, d.planAgeCase},
		{600, d.planSpam},
		{60, d.planSpamDecision},
		{500, d.planBotChat},
		{600, d.planInlineQuery},
		{120, d.planCall},
	} {
		if len(d.planned) == 0 && d.oneIn(scenario.once) {
			scenario.plan()
		}
	}
	if d.w.check.oracleOff && len(d.planned) == 0 && d.oneIn(20) {
		d.planImport()
	}
	if len(d.sent) > 0 && d.oneIn(6) {
		return d.retry(d.sent[d.w.rng.IntN(len(d.sent))])
	}
	m := d.method()
	d.conv = nil
	if all := d.targetsFor(m.Name); len(all) > 0 && !d.oneIn(16) {
		d.conv = all[d.w.rng.IntN(len(all))]
	}
	d.targetFeatureMessage(m)
	caller := d.caller(m.Name == "Groups.Join")
	d.targetScheduledMessage(m.Name, &caller)
	d.by = caller.Ref()
	if m.Name == "Devices.Connect" { // The gateway makes this call after verifying a token.
		req := &pb.ConnectDeviceRequest{Os: d.pick("linux", "ios"), IssuedAt: d.w.core.Now().Unix()}
		if d.oneIn(4) {
			req.IssuedAt -= d.w.rng.Int64N(600)
		}
		if d.oneIn(2) { // The number may have belonged to another user.
			req.PhoneNumber = firstNumber + d.w.rng.Uint64N(phoneNumbers)
		}
		return &entity.Call{Method: m, To: caller.Ref(), Caller: caller, Req: req}
	}
	req := m.New()
	d.fill(req.ProtoReflect(), 0)
	if mark, ok := req.(*pb.SetMarkRequest); ok { // Only the operator can call this method.
		mark.UserId = caller.User
		return &entity.Call{Method: m, To: caller.Ref(), Caller: entity.Caller{Tenant: caller.Tenant}, Req: req}
	}
	if m.AsTenant != 0 && d.w.check.oracleOff && d.oneIn(4) { // The oracle does not model server keys.
		caller = entity.KeyCaller(caller.Tenant, "shop", "")
	}
	c, err := d.w.reg.NewCall(m, caller, req)
	if err != nil {
		return nil
	}
	if c.RequestID != "" {
		d.sent = append(d.sent, c)
		d.sent = d.sent[max(0, len(d.sent)-maxSent):]
	}
	return c
}

// retry repeats a call, or reuses its request id for another body.
func (d *driver) retry(old *entity.Call) *entity.Call {
	c := *old
	if d.oneIn(5) {
		c.Req = proto.Clone(old.Req)
		d.useHints(old.Method.Feature)
		d.fill(c.Req.ProtoReflect(), 0)
		m := c.Req.ProtoReflect()
		m.Set(m.Descriptor().Fields().ByName("request_id"), protoreflect.ValueOfString(old.RequestID))
		if to, err := d.w.reg.NewCall(old.Method, old.Caller, c.Req); err == nil && to.To != old.To {
			c.Req = old.Req // The gateway would send the new body to another entity.
		}
	}
	return &c
}

// method returns a random method. It prefers those that send messages or change the members,
// because these decide who receives and reads everything else.
func (d *driver) method() *entity.Method {
	methods := slices.DeleteFunc(slices.Clone(d.methods), func(m *entity.Method) bool {
		isUnmodeled := m.Name == "Accounts.Delete" || m.Name == "Accounts.SetIdleDays" || strings.HasPrefix(m.Name, "Imports.")
		return isUnmodeled && !d.w.check.oracleOff // See runErasures and planImport.
	})
	if d.oneIn(3) {
		methods = slices.DeleteFunc(methods, func(m *entity.Method) bool { return m.Feature != "groups" })
	}
	m := methods[d.w.rng.IntN(len(methods))]
	switch {
	case d.oneIn(4) || d.atLimit(m.Name):
		return d.w.reg.ByName("Messages.Send")
	case d.oneIn(16): // Scheduled actions need several calls about the same message.
		return d.w.reg.ByName(d.pick("Timers.Schedule", "Timers.ChangeScheduled", "Timers.CancelScheduled", "Timers.SetAutoDelete"))
	case d.oneIn(16): // Sides change only if several calls involve the same two users.
		return d.w.reg.ByName(d.pick("Directs.Open", "Directs.Accept", "Directs.Decline", "Directs.Clear", "Privacy.Block", "Privacy.Unblock"))
	case d.oneIn(8): // Messages that were sent must also be read, deleted and revoked.
		return d.w.reg.ByName(d.pick("Receipts.MarkRead", "Receipts.MarkDelivered", "Messages.Delete", "Messages.Revoke", "Messages.ClearHistory"))
	}
	return m
}

// atLimit reports whether to skip a method, so that few conversations are created or dissolved.
func (d *driver) atLimit(method string) bool {
	switch method {
	case "Groups.Create":
		return len(slices.DeleteFunc(d.targetsFor("Groups."), func(t *conversationModel) bool { return t.posts.tribe || t.posts.parent != nil })) >= maxGroups
	case "Tribes.Create":
		return len(d.targetsFor("Tribes.")) >= maxTribes
	case "Channels.Create":
		return len(d.targetsFor("Channels.")) >= maxGroups/2
	case "Groups.Dissolve":
		return !d.oneIn(3)
	default:
		return false
	}
}

// targetsFor returns the conversations to which a method can apply.
func (d *driver) targetsFor(method string) []*conversationModel {
	return slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool {
		switch service, _, _ := strings.Cut(method, "."); service {
		case "Groups":
			return !t.group
		case "Channels", "Sponsored":
			return !t.channel
		case "Tribes", "Reports", "Meetups":
			return !t.posts.tribe
		case "Posts", "Comments", "Favourites", "Browsing":
			return !t.hasPosts()
		case "Directs":
			return t.direct.people == nil
		default:
			return false
		}
	})
}

// conversations returns the durable conversations in a stable order. It usually omits empty conversations,
// where few calls can succeed.
func (d *driver) conversations() []*conversationModel {
	all := slices.Collect(maps.Values(d.w.check.oracle.conversations))
	slices.SortFunc(all, byRef)
	return slices.DeleteFunc(all, func(t *conversationModel) bool { return len(t.members) == 0 || t.empty() && !d.oneIn(16) })
}

func byRef(a, b *conversationModel) int {
	return cmp.Or(cmp.Compare(a.ref.Tenant, b.ref.Tenant), cmp.Compare(a.ref.ID, b.ref.ID))
}

// caller returns a random caller, usually a member of d.conv. If joins is true, it prefers non-members
// instead.
func (d *driver) caller(joins bool) entity.Caller {
	t, ok := d.w.core.Tenant(d.pick("east", "west"))
	if !ok {
		panic("sim: a tenant is missing")
	}
	user := d.pick(userIDs...)
	if d.conv != nil {
		if !d.oneIn(20) {
			t = d.conv.ref.Tenant
		}
		in := slices.DeleteFunc(slices.Clone(userIDs), func(user string) bool { return d.conv.isMember(user) == joins })
		if len(in) > 0 && !d.oneIn(4) {
			user = d.pick(in...)
		}
	}
	return entity.UserCaller(t, user, d.pick(devices...))
}

// maxDepth limits the nesting of messages, because a request may be a tree.
const maxDepth = 4

// fill sets the fields of a request to random values from small pools, depending on their
// names and types.
func (d *driver) fill(m protoreflect.Message, depth int) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		fd := fields.Get(i)
		if fd.ContainingOneof() != nil && d.oneIn(3) || fd.HasOptionalKeyword() && d.oneIn(2) {
			continue
		}
		switch {
		case fd.Name() == "epoch": // The oracle does not model a client's epoch.
		case fd.Name() == "external_id" && !(d.w.check.oracleOff && d.oneIn(4)): // Only server keys can set it.
		case fd.Name() == "attachments" && !d.oneIn(8): // Random refs would make most reports and requests fail.
		case fd.IsList():
			list := m.NewField(fd).List()
			for range d.w.rng.IntN(3) {
				if fd.Message() == nil {
					list.Append(d.scalar(fd))
				} else if item := list.NewElement(); depth < maxDepth {
					d.fill(item.Message(), depth+1)
					list.Append(item)
				}
			}
			m.Set(fd, protoreflect.ValueOfList(list))
		case fd.Message() == nil:
			m.Set(fd, d.scalar(fd))
		case fd.Message() == contentDescriptor:
			m.Set(fd, protoValue(d.content()))
		case fd.Name() == "readers" && (d.conv == nil || !d.conv.hasPosts()) && !d.oneIn(8):
		case fd.Name() == "via", fd.Name() == "markup", fd.Name() == "file_source": // Only bots can supply valid values.
		case depth < maxDepth && (fd.Name() == "filter" || d.oneIn(4)):
			d.fill(m.Mutable(fd).Message(), depth+1)
		}
	}
}

var contentDescriptor = (&pb.Content{}).ProtoReflect().Descriptor()

// scalar returns a value for a field that is not a message.
func (d *driver) scalar(fd protoreflect.FieldDescriptor) protoreflect.Value {
	small := int32(d.w.rng.IntN(16) - 4)
	if values := d.hints.Values[string(fd.Name())]; len(values) > 0 && !d.oneIn(8) {
		if v, ok := valueOf(fd, d.pick(values...)); ok {
			return v
		}
	}
	switch fd.Kind() {
	case protoreflect.StringKind:
		return protoreflect.ValueOfString(d.text(fd.Name()))
	case protoreflect.BytesKind:
		return protoreflect.ValueOfBytes([]byte(d.pick("", "\x00", "bytes", "\xff\xfe")))
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return protoreflect.ValueOfUint64(d.number(fd.Name()))
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		if fd.Name() == "seconds" {
			return protoreflect.ValueOfUint32(ttlSeconds[d.w.rng.IntN(len(ttlSeconds))])
		}
		return protoreflect.ValueOfUint32(d.w.rng.Uint32N(12))
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		if fd.Name() == "at" && !d.oneIn(8) || d.oneIn(2) { // Usually a time a few minutes from now.
			return protoreflect.ValueOfInt64(d.w.core.Now().Add(time.Duration(small) * time.Minute).UnixMilli())
		}
		return protoreflect.ValueOfInt64(int64(small))
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return protoreflect.ValueOfInt32(small)
	case protoreflect.DoubleKind:
		return protoreflect.ValueOfFloat64(d.float(small))
	case protoreflect.FloatKind:
		return protoreflect.ValueOfFloat32(float32(d.float(small)))
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(d.oneIn(2))
	case protoreflect.EnumKind:
		return protoreflect.ValueOfEnum(protoreflect.EnumNumber(d.w.rng.IntN(fd.Enum().Values().Len() + 1)))
	default:
		panic("sim: no value for " + string(fd.FullName()))
	}
}

// text returns a value for a string field.
func (d *driver) text(field protoreflect.Name) string {
	switch {
	case (field == "user_id" || field == "user_ids") && d.oneIn(24):
		return assistant
	case field == "user_id" || field == "user_ids":
		return d.pick(userIDs...)
	case field == "device_id":
		return d.pick(devices...)
	case field == "request_id":
		d.nonce++
		return fmt.Sprintf("r%d", d.nonce)
	case field == "cursor" && !d.oneIn(8):
		return ""
	default:
		return d.pick("", "a", "town square", "news\nhere", "👍")
	}
}

// number returns a value for a field with an id or a seq.
func (d *driver) number(field protoreflect.Name) uint64 {
	switch field {
	case "conversation_id", "tribe_id":
		return d.conversationID()
	case "via":
		return d.viaConversationID()
	case "to_conversation_id":
		return d.anyConversationID()
	case "id":
		return cmp.Or(d.item, d.w.rng.Uint64N(4))
	default:
		return cmp.Or(d.marked, d.seq())
	}
}

// valueOf converts a value that a feature declares as text to the type of the field. ok is
// false if the field has another type.
func valueOf(fd protoreflect.FieldDescriptor, words string) (v protoreflect.Value, ok bool) {
	n, err := strconv.ParseUint(words, 10, 32)
	switch fd.Kind() {
	case protoreflect.StringKind:
		return protoreflect.ValueOfString(words), true
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(words == "true"), true
	case protoreflect.EnumKind:
		value := fd.Enum().Values().ByName(protoreflect.Name(words))
		if value == nil {
			return v, false
		}
		return protoreflect.ValueOfEnum(value.Number()), true
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOfUint32(uint32(n)), err == nil
	case protoreflect.Uint64Kind:
		return protoreflect.ValueOfUint64(n), err == nil
	default:
		return v, false
	}
}

// useHints selects the declared test values of a feature for the next requests.
func (d *driver) useHints(feature string) {
	d.hints = d.hintsOf(feature)
	d.marked = 0
}

// targetFeatureMessage usually points the next call at a message created by the method's own feature, such
// as a poll. A random seq would rarely hit such a message.
func (d *driver) targetFeatureMessage(m *entity.Method) {
	d.useHints(m.Feature)
	if d.hints.TextEntity == "" || !refersToMessage(m) || d.oneIn(8) {
		return
	}
	if convs := slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool { return t.lastMarked(d.hints.TextEntity) == 0 }); len(convs) > 0 {
		d.conv = convs[d.w.rng.IntN(len(convs))]
		d.marked = d.conv.lastMarked(d.hints.TextEntity)
	}
}

func refersToMessage(m *entity.Method) bool {
	fields := m.New().ProtoReflect().Descriptor().Fields()
	return fields.ByName("seq") != nil || fields.ByName("seqs") != nil
}

// lastMarked returns the seq of the last message whose first text entity has type mark, or 0. An empty
// mark matches any message that has content.
func (t *conversationModel) lastMarked(mark string) (last uint64) {
	for seq, said := range t.messages {
		if marks := said.content.GetText().GetEntities(); mark == "" && said.content != nil || len(marks) > 0 && marks[0].Type == mark {
			last = max(last, seq)
		}
	}
	return last
}

// float returns a small number plus one half, or sometimes NaN.
func (d *driver) float(small int32) float64 {
	if d.oneIn(8) {
		return math.NaN()
	}
	return float64(small) + 0.5
}

// seq usually returns a seq that exists in the conversation.
func (d *driver) seq() uint64 {
	most := uint64(2)
	if d.conv != nil {
		most += d.w.check.oracle.logs[d.conv.ref]
	}
	return d.w.rng.Uint64N(most)
}

func (d *driver) conversationID() uint64 {
	if d.conv == nil || d.oneIn(24) {
		return d.w.rng.Uint64N(4) // A nonexistent conversation.
	}
	return d.conv.ref.ID
}

// viaConversationID returns a random conversation ID or 0 for a request's via field.
func (d *driver) viaConversationID() uint64 {
	if d.oneIn(2) {
		return 0
	}
	return d.anyConversationID()
}

// anyConversationID returns any conversation, or 0 if there is none.
func (d *driver) anyConversationID() uint64 {
	all := d.conversations()
	if len(all) == 0 {
		return 0
	}
	return all[d.w.rng.IntN(len(all))].ref.ID
}

// ttlSeconds is the pool of TTLs for messages and statuses. Zero means no expiry. The short TTLs expire
// during a run.
var ttlSeconds = []uint32{0, 0, 0, 1, 12, 20, 60, 600, 7200}

// content returns a message with a new text, or sometimes an empty one.
func (d *driver) content() *pb.Content {
	d.nonce++
	text := fmt.Sprintf("word%d\n", d.nonce)
	if u := d.latestUpload(); u != nil && d.oneIn(6) {
		return u.imageContent(text)
	}
	switch d.w.rng.IntN(12) {
	case 0:
		return &pb.Content{}
	case 1, 2:
		return &pb.Content{Type: &pb.Content_Custom{Custom: &pb.Custom{Type: "dice", Data: text, Quiet: d.nonce%4 == 0}}}
	case 3, 4, 5:
		part := &pb.TextEntity{Type: "mention", Length: 1, Value: d.pick(userIDs...)}
		if d.oneIn(8) {
			part = &pb.TextEntity{Type: "mention_all", Length: 1}
		}
		return pb.TextContent(text, part)
	default:
		return pb.TextContent(text)
	}
}

func (d *driver) pick(from ...string) string { return from[d.w.rng.IntN(len(from))] }

// oneIn returns true with probability 1/n.
func (d *driver) oneIn(n int) bool { return d.w.rng.IntN(n) == 0 }

func protoValue(m proto.Message) protoreflect.Value {
	return protoreflect.ValueOfMessage(m.ProtoReflect())
}
