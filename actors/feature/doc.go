// Package feature contains the features of the server. This page explains how to add one.
//
// A feature is a folder, and a line in feature.go (with its import):
//
//	actors/feature/polls/polls.proto   the API: methods, events and tables
//	actors/feature/polls/polls.go      the behaviour
//	actors/feature/polls/polls.txt     a script that shows and tests it
//	actors/feature/polls/polls.seen    who sees and notices what
//
// Follow the order of this page, and then run `make feature ONLY=polls`: each failure says what is missing. Besides these, you write
//
//	internal/legal/words/{ru,zh}.txt    the words of new tables, which people read in the copy of their data
//	test/clients/transports_test.go    a row in `trials` for each method with a conversation_id; only `make clients` checks it
//	web/src/text/refusals.json    the refusals that a screen shows
//	docs/, CHANGELOG.md           what it promises, in its guide; and one line
//	DECISIONS.md                  why, if you had to change what features share
//
// # The API
//
// Copy the first lines of polls.proto. actors/pb/options.proto explains every option. All
// .proto files share one package, so name messages after the feature: ListPollsRequest.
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
//	    key: [SEQ, MEMBER] life: WITH_MESSAGE erase: KEEP
//	    purpose: "to count each person once"
//	    export: "conversations/<id>/polls"
//	  };
//	  repeated uint32 options = 1;
//	}
//
// Rules:
//
//   - A method runs on one entity: a USER(the caller, unless `to` names another) or a
//     CONVERSATION. There, `to` names the field with its id, `creates` makes a new one, and
//     `pair` finds that of two people. Clients cannot call internal methods.
//   - A server key can call every method as a user. With as_tenant it can also call it in nobody's
//     name: the caller is then an owner without a member number (see Messages.Send).
//   - The request of a command has a string request_id, with which the kernel recognises
//     retries, unless it is unnoted (see nearby.proto). A query has none, and has option idempotency_level = NO_SIDE_EFFECTS.
//   - If any member can cause many tells with a method, give it yields: true. While tells pile up it is refused, and its timers wait.
//   - An event contains what a client needs to update its screen. Use HISTORY for messages,
//     CHANGE for changes that rows also contain, and SIGNAL for events that may be lost.
//   - Rows that are not needed for ever name the field with their time and the policy key with how
//     long they stay: life: WITH_ENTITY at: "connected_at" keep: "device_ttl". They are deleted
//     for you.
//   - Rows refer to people by member number. After an erasure, it refers to nobody.
//   - People read the purpose and the last part of export in the list of what is stored about
//     them, and the names of fields in the copy of their data. Translate them in internal/legal/words.
//     A field that says what somebody else has decided needs [(withheld) = true], and a row whose
//     existence says it has no export.
//   - Numbers are permanent. Use the next free block of 16 for events and of 8 for tables.
//     actors/pb/testdata/numbers.golden lists the numbers in use.
//   - Each method for clients and each event has a comment, which /docs shows. Their events, refusals
//     and limits are read from your Go code and your script: run `make generate` again when these change.
//   - since is the value of entity.Contract: 1 until the first release.
//
// Then run `make generate`, and accept the new numbers with `go test ./actors/pb -rewrite`.
//
// # The behaviour
//
// The variable Feature lists the parts: Command, Query, Before, After, ConsumedBy, Verify. The only other
// variables are tables and limits. All state is in rows.
//
//	var Feature = entity.Feature{Name: "polls", Parts: []entity.Part{entity.Command(vote), entity.After(revoked)}}
//
//	var votes = entity.TableBy[pb.PollVoteKey]() // For a table with one row: entity.OneRow[pb.Profile]().
//
//	func vote(tx *entity.Tx, req *pb.PollVoteRequest) (*pb.PollVoteResponse, error) {
//		me, err := conversation.RequireMember(tx) // 1. Check the caller, then the request.
//		if err != nil {
//			return nil, err
//		}
//		key := pb.PollVoteKey{Seq: req.Seq, Member: me.Number}
//		if old, _ := votes.Get(tx, key); slices.Equal(old.GetOptions(), req.Options) {
//			return &pb.PollVoteResponse{}, nil // Nothing changes, so there is no event.
//		}
//		votes.Put(tx, key, &pb.PollVote{Options: req.Options}) // 2. Change rows, emit the event, reply.
//		return &pb.PollVoteResponse{Seq: tx.EmitAnonymous(&pb.PollVoted{Seq: req.Seq})}, nil
//	}
//
// Each beginning of a key has a prefix: votes.Scan(tx, pb.PollVoteBySeq(seq)) reads the votes of one poll, in order.
//
// Create a limit that tenants may change with policy.NewInt, NewDuration or NewBool (see
// pins.go). This adds it to the configuration; `go test ./internal/config -run TestTheTable -rewrite`
// adds it to docs/policy.md. Every other limit is a constant with a unit and a reason.
//
// Whatever leaves the server, or needs more than the rows of one entity, is done by a follower: it
// gets the events that you name in entity.ConsumedBy after they are durable, at least once and in
// order, and must not delay anybody. package host runs it; internal/service/webhooks is an example. One follower
// keeps an entity.Index, which queries can read (see search/index.go).
//
// Messages are pushed by themselves, and search finds their conversation.PlainText. To tell one person of something else in a tribe
// or on a page, call conversation.Notify with a new PostNotice.Why, and give that a phrase in push/notices.go.
//
// Data of a person that the feature does not need for messages requires their consent. Declare
// what it is for with policy.NewPurpose, ask user.Consented in each command that stores or uses
// the data, and delete it in After(ConsentWithdrawn).
//
// A command can also call:
//
//	tx.WaitUntil(tx.Latest().Add(wait), wait, req)            ends a wait that protects somebody, which no restore or wrong clock may shorten
//	tx.TellAt(pb.PollKey{Seq: seq}.AppendTo(nil), when, req)  sends a command to its own entity at a time; it may run early; the same key replaces it
//	tx.CancelTimer(key, &pb.PollTimeOutRequest{})              cancels that command
//	tx.Tell(entity.User(tenant, id), req)                     sends a command to another entity; it takes effect exactly once
//	tx.Continue(req)                                          continues long work in another Step; the request contains the position
//	tx.TellAt(key, tx.Soon(), req)                            the same for work that people can begin again and again: the latest replaces the others
//	tx.Signal(event), tx.SignalTo(users, event)               sends an event that may be lost; tx.SignalAnonymous leaves out its author
//	tx.EmitLast(event, user), tx.EmitAnonymous(event)          emits the last event that a user receives; emits an event without its author
//	tx.Spend(quota)                                           limits the rate of a command that only signals (see rooms)
//	user.SpendQuota(tx, name, ration, n)                           limits what one person does in a day, in all conversations together
//	tx.DropMessages(from, through)                            deletes messages from the log; also emit an event about it
//	table.DeleteAll(tx, prefix), table.DeleteRange(…)         deletes many rows with one write
//	entity.Ask, entity.AskAll                                 queries other entities; hooks and queries can do this, too
//
// A command that calls Ask runs again from its beginning when the replies have arrived, so ask
// for everything at once. Replies may be some milliseconds old: store a rule that must always
// hold in a row of the entity that enforces it. An entity cannot ask itself.
//
// Rules:
//
//   - A hook (Before, After) runs inside the command of another feature. If it returns an
//     error, that command is refused. So limit its work, and refuse only if you must. A Before
//     hook runs before the caller has been checked.
//   - Never change a row that Get returned: Edit returns a copy for Put. A refused command
//     changes nothing.
//   - Use tx.Now() as the only clock. Do not use goroutines, random numbers or map order. The clock may have been ahead:
//     then every timer runs once, and so does entity.OnClockBack.
//   - RequireMember accepts current members. RequireReader also accepts people who have left:
//     they may read the messages of their time. Others get conversation.ErrNotFound.
//   - To allow something, ask conversation.Require or Can for a right, and do not compare ranks. In the comments under a post,
//     RequireMember refuses everybody, so only commands that need a right work there.
//   - A post may be hidden from a member. Read messages only through the caller's ReadScope, and put nothing of one into
//     an event unless conversation.AllMayRead says so.
//   - conversation.Message checks that the caller may see a message. It may be Revoked.
//   - Events are permanent, and all current members receive them. Data that must be deleted
//     with a message, or that new members must not see, belongs in rows that clients query.
//   - People who were away must not see what others did to a message meanwhile. Store the
//     event's seq in the row, and check that the viewer's ReadScope Covers it (see reactions).
//   - Delete rows about a message together with it: in After(MessageRevoked) and, with
//     DeleteRange from conversation.FirstDeleted on, in After(MessagesExpired).
//   - Your own type of content is a part, conversation.Content. Its rules say what clients may
//     send (see docs/example). If your feature sends it, call RequireSender,
//     ValidateContent and Send, and prefer a text that all clients can show (see polls).
//   - If clients give you a content to send, use conversation.AcceptContent instead: it checks their files.
//   - Each text is stored in only one row of the log. An event that refers to it contains its
//     seq, and the text is joined on delivery (see MessageEdited).
//   - Strings are always valid UTF-8. You must limit their lengths.
//   - A query can return changes since an earlier call: rows of a table with stamped: true
//     contain their commit, and v.Stamp() is the last one (see dialogs/sync.go).
//   - A conversation can have 100,000 members: process them in pages, with Continue. The log
//     of a large conversation does not contain joins. Subscribers of a channel must not see
//     each other: check conversation.HidesMembers.
//   - Return lists in pages, with entity.ParsePage and entity.TakePage (see privacy/blocks.go). If
//     their items contain messages, measure them with entity.EncodedSize.
//   - When a person is erased, the kernel deletes rows as their tables say. If more must happen, add a
//     hook: After(AccountErased) runs on the person, Before(ForgetPersonRequest) on each conversation.
//   - The eraser follows the person's own rows to all places that know them. If you store something
//     about somebody in another entity, and no row of theirs has it in its key, call user.AddDataLocation.
//     A row that allows something to a user id must end with that person: see user.SyncRelation.
//   - If rows must agree with other rows, add an entity.Verify. `kith verify` runs it.
//   - Features do not import each other: share code in actors/conversation or actors/user.
//
// # The tests
//
// The script contains calls to a new server and its replies; package sim describes the format.
// Write the calls, one rule per paragraph, with every refusal. `go test ./test/features -run
// TestScripts -rewrite` adds the replies: check that a user would expect them.
//
// The .seen file has three kinds of lines, whose words the named tests explain:
//
//	group    Polls.Voters  zoe zoe - - zoe - -            what a query of a conversation shows to each kind of viewer (seeing_test.go)
//	noticed  Profiles.Change  direct member  bio: "hi"    who notices a command of a user (noticing_test.go)
//	copied   PollVote  options                            what people get of an exported table of a conversation, and above it why (copies_test.go)
//
// The crash simulation calls every method with random values, and must write into each table. If yours rarely succeed, set
// useful values in the SimHints of the Feature (see polls.go).
//
//	make feature ONLY=polls                                               generates, and runs the tests that every feature has to pass
//	go test ./test/features -run 'TestCrash$' -for 20s -v                how often each method succeeded
//	go test ./test/features -run 'TestCrash$' -seed 1 -v | grep Polls.   calls and replies of one simulation
//	make check                                                            format, lint, generated code
//
// # A server of your own
//
// A feature that is not part of Kith runs in a server whose main function names it:
// kith.Main(todos.Feature). Copy docs/example; Kith changes nothing else in servers/. In
// your feature,
//
//   - the .proto file has its own package, is in one folder with its generated code, and uses
//     the full names of options: option (kith.v1.op);
//   - the numbers of events and tables are from 0x4000 to 0x6FFF, which Kith never uses;
//   - the names of services must not conflict with future services of Kith, because clients
//     call methods by service and name.
package feature
