// Package feature lists the server's features. This page explains how to add one, with polls as the
// example.
//
// # Overview
//
// Choose one of the areas that ARCHITECTURE.md lists, such as messaging. In it, create a directory with
// these files, and add the feature to [All]:
//
//	actors/feature/messaging/polls/polls.proto   the API: methods, events and tables
//	actors/feature/messaging/polls/polls.go      the handlers and hooks
//	actors/feature/messaging/polls/errors.go     the errors that clients can receive
//	actors/feature/messaging/polls/polls.txt     a test script of calls and replies
//	actors/feature/messaging/polls/polls.seen    the expected visibility of its data
//
// Work through the steps below in order. Run `make feature ONLY=polls` as you go: each failure
// explains what is still missing.
//
// # Step 1: Define the API
//
// Copy the header of polls.proto. actors/pb/options.proto documents every option. All .proto files
// share one package, so include the feature in message names: ListPollsRequest.
//
//	service Polls {
//	  rpc Vote(PollVoteRequest) returns (PollVoteResponse) {
//	    option (op) = { on: CONVERSATION to: "conversation_id" since: 1 };
//	  }
//	}
//	message PollVoted {
//	  option (event) = { number: 0xD0 class: CHANGE since: 1 };
//	  uint64 seq = 1;
//	}
//	message PollVote {
//	  option (table) = {
//	    number: 0x92 since: 1
//	    key: [SEQ, MEMBER] retention: WITH_MESSAGE erase: KEEP
//	    purpose: "to count each voter once"
//	    export: "conversations/<id>/polls"
//	  };
//	  repeated uint32 options = 1;
//	}
//
// Methods:
//
//   - A method runs on one entity. A USER method runs on the caller, unless `to` names another
//     user. For a CONVERSATION, `to` names the field with its id, `creates` makes a new one, `pair`
//     selects the direct conversation of two users, and `per_user` gives each user one of their own.
//     Clients cannot call internal methods.
//   - A server key can call a method as any user. With as_tenant it can also call it as the tenant,
//     which acts as an owner without a member number (see Messages.Send).
//   - A command's request has a string request_id, which makes retries idempotent. Opt out with
//     no_request_id (see nearby.proto). A query has no request_id, and sets idempotency_level =
//     NO_SIDE_EFFECTS.
//   - Set yields: true if any member can cause many tells with the method. Under backpressure the
//     server then rejects the method and delays its timers.
//   - Daily budgets apply to every command whose caller has a device, so a service must pass on its
//     client's Caller. See budget_exempt in options.proto for the exceptions.
//   - If other users see a command's effect, set limited: PRIVATE_ONLY or DENY, so that users who
//     are limited for spam cannot reach strangers with it.
//   - If a command starts a chat, changes members or changes a displayed name, set needs, so that a tenant
//     can leave it to server keys. List any other public command in allfeatures_permissions_test.go.
//   - If a command takes away access or deletes something, or reverses such a command, set revokes:
//     true. A restore to an earlier time then repeats it, with Caller.Repeated.
//   - If a command changes a setting of the account, set setting: true, so that the user's security
//     log records it. If a server key can enforce rules with it, name its action in audit.
//   - A restore reuses seqs. If a command names a message, give the field the if_lost option, and add a
//     string field epoch (see ReactRequest). The kernel checks the seq before your handler runs.
//   - Document every public method and event: /docs shows the comments. It extracts events, errors
//     and limits from your Go code and script, so run `make generate` when those change.
//
// Text:
//
// A tenant's webhook can check user-written text before others see it. Classify every string and
// Content in the request of a public command, at any depth, or the server does not start. Fields
// whose names end in _id or _ids are exempt.
//
//	string name = 3 [(user_text) = SHARED];          other users can read it, so it is checked
//	string question = 4 [(user_text) = IN_MESSAGE];  it becomes part of a message, which is checked
//	string draft = 5 [(user_text) = PRIVATE];        no other user can read it
//	string zone = 6 [(user_text) = STRUCTURED];      it is a date, a code or a ref, not free text
//	string reason = 7 [(user_text) = MODERATION];    it is a report or a moderator's reason
//	string emoji = 8 [(user_text) = EMOJI];          it is checked if it contains a letter or digit
//
// The check needs no code. It runs after your handler succeeds. A rejection discards the handler's
// changes, and a rewrite runs it again with the new text in its request. A gateway method is not a
// command: mark its text as SHARED in the internal command that stores it (see Profiles.SignUp).
//
// Events and tables:
//
//   - An event carries the data that a client needs to update its screen. Use class HISTORY for
//     messages, CHANGE for changes that rows also hold, and SIGNAL for events that may be lost.
//   - Set webhook: true to deliver an event to the tenant's webhook, and list it in
//     docs/backend.md. PollVoted would arrive as "poll.voted".
//   - For rows with a TTL, name their time field and the policy key: retention: WITH_ENTITY at:
//     "connected_at" keep: "device_ttl". The kernel deletes expired rows.
//   - Refer to users by member number. Erasure unlinks the number from the user.
//   - Users see a table's purpose, the last element of its export path, and the names of its fields
//     and enum values. Translate each in your .proto file, unless internal/legal/words has it:
//     option (label) = { text: "folders" ru: "папки" zh: "文件夹" };
//   - Mark a field that reveals another user's decision with [(withheld) = true]. If the existence
//     of a row reveals it, do not export the table.
//   - Numbers are permanent. Take the next free block of 16 for events and of 8 for tables.
//     actors/pb/testdata/numbers.golden lists those in use.
//   - Set since to one more than the last release's contract, which is the first line of
//     actors/pb/testdata/released.txt. The first such declaration also raises entity.Contract. During a
//     rolling upgrade, a new method's calls are rejected, and its tells and timers wait. So write a new
//     table or event only from a new method, or from a Backfill hook, which also waits.
//
// Then run `make generate`, and accept the new numbers with `go test ./actors/pb -rewrite`.
//
// # Step 2: Write the handlers
//
// The variable Feature lists the feature's parts: Command, Query, Before, After, ConsumedBy and
// Verify. All state is in rows, so the only other package variables are tables, settings and
// errors.
//
//	var Feature = entity.Feature{Name: "polls", Parts: []entity.Part{
//		entity.Command(vote),
//		entity.After(onMessageRevoked),
//	}}
//
//	var votes = entity.TableBy[pb.PollVoteKey]() // For a single row: entity.OneRow[pb.Profile]().
//
//	func vote(tx *entity.Tx, req *pb.PollVoteRequest) (*pb.PollVoteResponse, error) {
//		// 1. Check the caller, then the request.
//		me, err := conversation.RequireMember(tx)
//		if err != nil {
//			return nil, err
//		}
//		key := pb.PollVoteKey{Seq: req.Seq, Member: me.Number}
//		if old, _ := votes.Get(tx, key); slices.Equal(old.GetOptions(), req.Options) {
//			return &pb.PollVoteResponse{}, nil // No change, so no event.
//		}
//		// 2. Write rows, emit the event, and reply.
//		votes.Put(tx, key, &pb.PollVote{Options: req.Options})
//		return &pb.PollVoteResponse{Seq: tx.EmitAnonymous(&pb.PollVoted{Seq: req.Seq})}, nil
//	}
//
// Name a handler after its method, and a hook after its event or request: onMessageRevoked,
// beforeForgetPerson. Each key prefix has a generated constructor, so votes.Scan(tx,
// pb.PollVoteBySeq(seq)) reads one poll's votes in order.
//
// A command can also call:
//
//	tx.Tell(entity.User(tenant, id), req)   sends a command to another entity, exactly once
//	tx.TellAt(key, when, req)               sets or replaces a timer, which may fire early
//	tx.CancelTimer(key, req)                cancels a timer
//	tx.WaitUntil(tx.MaxNow().Add(d), d, req)
//	                                        enforces a delay that no restore or clock error shortens
//	tx.Continue(req)                        continues a long job in a new Step; req has the cursor
//	tx.TellAt(key, tx.Soon(), req)          does the same for a job that users can restart
//	tx.Signal(e), tx.SignalTo(users, e)     sends an event that may be lost
//	tx.EmitAnonymous, tx.SignalAnonymous    omit the event's author
//	tx.EmitLast(e, user)                    emits the last event that a user receives
//	tx.Spend(quota)                         rate-limits a command that only signals (see rooms)
//	user.SpendQuota(tx, name, quota, n)     applies a user's daily quota across conversations
//	tx.DropMessages(from, through)          deletes messages from the log; also emit an event
//	table.DeleteAll, table.DeleteRange      delete many rows with one write
//	entity.Ask, entity.AskAll               query other entities, also from hooks and queries
//	tx.Reserve(req)                         waits for another entity's command (see directory/quotas.go)
//	entity.AskOptional                      is like Ask, but returns nil if the query is rejected
//
// A command that calls Ask runs again from the start when the replies arrive, so batch your asks.
// Replies can be milliseconds stale: keep the data for a strict invariant on the entity that
// enforces it. A command cannot ask its own entity.
//
// # Rules for several stores
//
// Write every feature as if each entity were on a different machine:
//
//  1. Reach another entity only by ask or tell. Do not open snapshots or scan the store outside the
//     host.
//  2. Do not ask in a loop. A call may take 6 round trips in sequence, including nested asks, at any
//     page size. Feeds and searches set extra_round_trips: true, and may take 12. Put known facts
//     into the request, so that the other entity need not ask back.
//  3. Do not ask when sending a chat message, a receipt or an encrypted envelope. Copy the data that
//     they need by tell.
//  4. Do not assume that two entities are read at the same instant. Keep an invariant, such as a
//     balance or a seat count, in one entity. The entity that has the content asks for the permission.
//  5. Never compare the revisions of two entities. A cursor is a seq of one entity's log.
//  6. Do not write to one entity for every message, sign-in or upload of a tenant. Hash meters, audit
//     logs and directories over 256 entities, or write them in batches.
//  7. Keep no tenant-wide state in a consumer's memory. It runs once per store, and sees only that
//     store's shards.
//  8. Expect tells to take seconds, and to be ordered only per pair of entities. Keep nothing durable
//     in a gateway.
//
// To batch asks, replace the loop with entity.Each. Its function can ask several times, and can call
// Each again:
//
//	cards := entity.Each(v, userIDs, func(id string) *pb.CardResponse {
//		return entity.AskOptional[*pb.CardResponse](v, &pb.CardRequest{UserId: id}) // nil if hidden
//	})
//
// For other cases, use:
//
//	entity.Together    different asks that do not depend on each other
//	entity.Prefetch    a query's loop that stops early, or whose iterations depend on each other
//	entity.ReadAhead   a query's scan that skips hidden rows until its page is full
//
// Prefetching only fills the query's cache of answers, and the loop after it stays unchanged (see
// polls/results.go). Visibility checks in tribes and threads also ask, so call v.PrefetchVisible before
// a loop over v.Visible or scope.Allows (see pins/pins.go).
//
// Never discard the error of an ask; a test forbids it. The error is always the other entity's answer,
// because an unreachable store fails the whole call as overloaded. Compare it with errors.Is.
//
// Every script also runs on four stores, which checks rules 1 and 2. Put at least two items into each
// list, so that the check can detect a loop. For large pages, write a Go test with
// featuretest.NewShardedServer, whose Traffic method returns the round trips of the last call.
//
// # Step 3: Declare the errors
//
// Declare each error once, in errors.go, with a code, a unique reason and a message. The message
// should say what is wrong and what to do. Name its parameters in braces, and pass their values to
// With:
//
//	var errInvalidPollOptionCount = entity.DefineError(entity.Invalid, "invalid_poll_option_count",
//		"a poll must have 1 to {max} options")
//
//	return nil, errInvalidPollOptionCount.With(limit)
//
// Follow these rules:
//
//   - Treat the reason and the parameter names as part of the API. Only the message may change.
//   - Add the Russian and Chinese texts to web/src/i18n/errors.
//   - For a malformed request, use a shared error such as entity.ErrFieldRequired.
//   - Return the same error for cases that the caller must not distinguish, such as "blocked" and
//     "not found".
//   - Use entity.Exhausted only for short rate limits, because clients retry it automatically. For
//     a quota, use entity.TooLarge.
//
// # Step 4: Review the feature against this checklist
//
// Handlers and hooks:
//
//   - Keep handlers deterministic. Use tx.Now() as the only clock, and do not use goroutines,
//     random numbers or map iteration order.
//   - Expect timers to fire early. When a clock that was ahead is corrected, every timer fires
//     once, and the entity.OnClockBack hooks run.
//   - Never modify a row that Get returned. Edit returns a copy for Put. A failed command changes
//     nothing.
//   - A hook runs inside another feature's command, and its error fails that command. Keep it
//     cheap, and reject only if you must. A Before hook runs before the caller is authorized.
//   - Features do not import each other. Put shared code in actors/conversation or actors/user.
//   - If rows must be consistent with each other, add an entity.Verify. `kith verify` runs it.
//
// Limits:
//
//   - Declare a limit that tenants can change with policy.NewInt, policy.NewDuration or
//     policy.NewBool (see pins/pins.go). That adds it to the configuration, and `go test
//     ./internal/config -rewrite` adds it to docs/policy.md. Any other limit is a constant,
//     documented with its unit and reason.
//   - To raise a per-user limit for premium users, set Premium: true, read it with user.Limit, and
//     name it in web/src/billing/premium/i18n.
//   - Strings are always valid UTF-8, but you must limit their length.
//   - A conversation can have 100,000 members. Process them in batches, with Continue. The log of a
//     large conversation has no join events.
//   - Paginate lists with entity.ParsePage and entity.TakePage (see privacy/blocks.go). Measure
//     items that contain messages with entity.EncodedSize.
//   - For incremental sync, set revisioned: true on the table. Each row then holds the revision of
//     its commit. entity.AskChanged returns the latest revisions of all stores, and queries the
//     entities that have changed. Compare a row only with Revisions.Of(its entity); see
//     dialogs/sync.go.
//   - A user can have more chats than a query may read or ask. To cover them all, use user.ListDialogs
//     and entity.AskCached, which asks only the chats that have changed (see user/unread.go).
//
// Access control:
//
//   - Start a USER method that only its user may call with user.RequireSelf. Events that it emits go
//     to all of that user's devices. Keep text out of them, and let clients refetch (see folders).
//   - conversation.RequireMember accepts current members. conversation.RequireReader also accepts
//     former members, who may read the messages from their membership. Other callers get
//     conversation.ErrNotFound. Use conversation.RequireReaderOrVisitor if the non-members of a
//     public chat need the query to display a message.
//   - Check a right with conversation.Require or conversation.Can; do not compare ranks.
//     RequireMember always fails in a comment thread, so only commands that check a right work
//     there.
//   - A thread has an ID of its own. Where a chat's ID selects, lists or routes, use conversation.ChatOf or
//     conversation.ThreadsOf. conversation.RequireChatMember also accepts a thread's readers.
//   - Read messages only through the caller's ReadScope, because a post can be hidden from a
//     member. conversation.Message does this. The message that it returns may be revoked.
//   - Events are permanent and go to all current members. Include message content only if
//     conversation.AllMayRead allows it. Use rows for data that is deleted with a message or hidden
//     from new members.
//   - Users must not see changes made while they were not members. Store the event's seq in the
//     row, and check that the viewer's ReadScope covers it (see reactions).
//   - Channel subscribers must not see each other: check conversation.HidesMembers.
//
// Content:
//
//   - The server cannot read an end-to-end encrypted conversation. Call
//     conversation.RequireUnencrypted before you read its content or store text about it.
//   - Declare a content type with conversation.Content, whose rules validate what clients send (see
//     docs/example). To send it from your feature, call RequireSender, ValidateContent and Send.
//     Prefer text content that every client can display (see polls).
//   - For content that a client supplies, use conversation.AcceptContent instead of
//     ValidateContent. It also validates attached files.
//   - A text is stored in one log row only. Other events refer to it by seq, and the text is joined
//     on delivery (see MessageEdited).
//   - Messages are pushed automatically, and search indexes their conversation.PlainText. For other
//     notifications in a tribe or on a page, call conversation.Notify with a new PostNotice.Why,
//     and add its text to push/notices.go.
//
// A new type of conversation (see saved):
//
//   - Add it to Conversation.Type. To create one, write conversation.Info and call
//     conversation.AddMembers. Messages, files, sync, search, export and erasure then work. The Groups
//     service rejects the type unless conversation.IsManaged lists it.
//   - Pass MemberJoined to AddMembers. Any other event needs a case in the simulation's oracle.
//   - A new account can reuse an erased user's ID. If the conversation's number is derived from that
//     ID, set Conversation.begins to hide the earlier log.
//   - Declare a label for the type's name. For a fixed title in data exports, also declare "title of
//     TYPE".
//
// Moderation:
//
//   - If a person must decide something, open a case instead of adding a special rule: call
//     trust.Report, and add a decision with trust.DefineOutcome (see ages/cases.go).
//   - Start a method for staff with trust.RequireReviewer or trust.RequireRole, and call trust.Audit.
//
// Consent and deletion:
//
//   - Personal data that messaging does not need requires consent. Declare its purpose with
//     policy.NewPurpose, check user.Consented in each command that stores or uses it, and delete it
//     in After(ConsentWithdrawn).
//   - Delete a message's rows with the message: in After(MessageRevoked), and in
//     After(MessagesExpired) with a DeleteRange that starts at conversation.FirstDeleted.
//     Keep what other users attached to a revoked message: see conversation.IsPlaceholder.
//   - When a user is erased, the kernel deletes rows according to each table's erase option. For
//     extra cleanup, use After(AccountErased), which runs on the user, or
//     Before(ForgetPersonRequest), which runs on each conversation.
//   - Erasure finds other entities through the keys of the user's rows. If you store data about a
//     user on an entity that no such key names, call user.AddDataLocation.
//   - A row that grants a privilege to a user id must be deleted when that user is erased. See
//     user.SyncRelation.
//
// Steps cannot do I/O. For that, write a journal consumer in internal/service; webhooks is an
// example. It receives the events named in entity.ConsumedBy once they are durable, at least once
// and in order, and must not block commands. One consumer maintains an entity.Index, which queries
// can read (see search/index.go).
//
// # Step 5: Write the tests
//
// A script lists calls to a fresh server, with their replies. Package sim documents the format.
// Write only the calls, testing one rule per paragraph and covering every error. Then run `go test
// ./test/features -run TestScripts -rewrite` to fill in the replies, and review them. An error
// appears as `refused CODE REASON: message`:
//
//	refused expired poll_closed: the poll is closed
//
// A script that sends a message to a group runs a second time, with its messages in threads. Fix any difference, or
// explain it in test/features/allfeatures_threads_test.go.
//
// The .seen file has three kinds of lines. Each is documented in the test file named below.
//
//	# What a conversation query shows to each kind of viewer (allfeatures_visibility_test.go).
//	group    Polls.Voters  zoe zoe - - zoe - -
//	# Who can observe a user's command (allfeatures_observers_test.go).
//	noticed  Profiles.Change  direct member  bio: "hi"
//	# The exported fields of a conversation's table; say why in a comment (export_privacy_test.go).
//	copied   PollVote  options
//
// The crash simulation calls every method with random values, and must write to every table. If
// your methods rarely succeed, put useful values in test/sim/hints.go, or for a custom server in sim.Run.Hints.
//
//	make feature ONLY=polls                                 generate code, and test the feature
//	go test ./test/features -run 'TestCrash$' -for 20s -v   show how often each method succeeds
//	go test ./test/features -run 'TestCrash$' -seed 1 -v    trace the calls of one simulation
//	make test                                               run before each commit
//
// # Step 6: Update the rest of the repository
//
// Imported messages run no After hooks. If your feature must process them, see conversation.ImportHook.
//
// A self-contained feature, such as folders, changes no server code outside its directory except [All].
// Most features also update these tests and documents:
//
//	actors/feature/AREA/README.md       a row that links its service, screens, tests and guide
//	ARCHITECTURE.md                     its name in the table of areas
//	actors/pb/testdata/numbers.golden   its event and table numbers
//	test/clients/transports_test.go     a row in `trials` for each method with a conversation_id
//	test/features/polls_test.go         tests that a script cannot express
//	docs/, CHANGELOG.md                 its guide, and a changelog entry
//	sdk/, web/dist                      generated files; run make generate and make web
//
// Depending on what it does, it also changes:
//
//	actors/conversation                 visibility rules, rights, and tables that features share
//	actors/user                         privacy rules, and shared tables of a user
//	test/sim                            the oracle's independent model of those rules
//	test                                a deliberate bug for the simulation to find; see CONTRIBUTING.md
//	the features notices and push       notification reasons and texts
//	the features files and reports      access to files outside messages; abuse reports
//	the features search and discovery   content that must be searchable
//	internal/service                    any I/O, such as requests to other servers
//	internal/server, internal/config    starting, reloading, stopping and configuring that service
//	web/src/AREA                        the web client's screens
//	docs/design.md                      a reason that spans packages
//
// `make feature` does not check the `trials` table, so also run `make clients`.
//
// # HTTP routes
//
// Every public method is served over HTTP automatically. For any other endpoint, give your service
// a Mount method, and list it in internal/server/services.go:
//
//	func (s *Service) Mount(h *httpapi.Server) error {
//		return h.Mount(httpapi.Route{
//			Path: "/v1/polls/{id}/{seq}", Name: "poll_csv", Rules: "Polls.Voters", Serve: s.serveCSV,
//		})
//	}
//
// With Rules, the route has the same authentication, scopes and rate limit as the named method. Its
// handler reads x.PathValue("id"), calls entities with x.Call, and returns httpapi.ProblemOf(err)
// on failure. An API with its own authentication and error format sets Middleware and WriteError
// instead (see httpapi.Route). Register the handler of gateway methods with h.Handle. Test routes
// with package httpapitest; internal/service/calendars is a short example.
//
// # Services and tenants
//
// Add one entry to listServices in internal/server/services.go, with only the functions that your
// service needs, such as Open, Start, Reload and Stop. See internal/server/push.go for an example.
//
// Tenants are added, changed and removed while the server runs, so never copy them into a map. Keep
// per-tenant state in a tenancy.Slot, which builds it on first use and again after a change:
//
//	s.clients = tenancy.NewSlot(func(t *tenancy.Tenant, old *client) *client {
//		return &client{transport: s.Pool.Transport(limiter.Party{Tenant: t.Number}, false)}
//	})
//
//	c := s.clients.Of(s.Tenants.Get(caller.Tenant)) // nil if the tenant has been removed
//
// Send requests through the shared outbound.Pool, and use Tenant.Label instead of the name in metrics.
//
// # Features in a custom server
//
// To run a feature that is not part of Kith, copy docs/example to servers/NAME. Its main function
// registers the feature: kith.Main(todos.Feature). Such a feature follows four more rules:
//
//   - Its .proto file has its own package, shares a directory with its generated code, and uses fully
//     qualified options: option (kith.v1.op), [(kith.v1.user_text) = SHARED].
//   - Its event and table numbers are in the range 0x4000 to 0x6FFF, which Kith never uses.
//   - Its declarations use since: 1, because the contract covers only Kith's own features.
//   - Its service names must not collide with future Kith services, because clients call methods by
//     service and name.
package feature
