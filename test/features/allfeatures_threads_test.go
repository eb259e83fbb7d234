package features_test

import "kith.example/test/sim"

// threadExceptions lists every intended difference between a message in a group and a reply in one of its threads.
// TestScripts fails on any other. docs/chats.md describes those that users can notice.
var threadExceptions = []sim.ThreadException{{
	Methods: "*", Differences: "adds:ThreadChanged adds:Commented adds:AccessChanged",
	Why: "These signals keep a thread's reply count and its subscribers up to date.",
}, {
	Methods: "*", Differences: "adds:ActivityChanged adds:PushDue omits:Mentioned",
	Why: "A thread is not in the chat list, so its followers and mentioned users get notices instead.",
}, {
	Methods: "*", Differences: "hides refuses:conversation_not_found", Outsiders: true,
	Why: "A thread goes on while a user is away, so only those who have been members ever since its root can read it.",
}, {
	Methods: "advance", Differences: "adds:GroupDissolved",
	Why: "A thread ends when its root expires.",
}, {
	Methods: "advance Webhooks.ShowUnread", Differences: "omits:MessagesUnread hides",
	Why: "In a thread, the unread webhook reports only followers, and omits the last reply.",
}, {
	Methods: "Dialogs.List Dialogs.Sync Catchup.*", Differences: "hides",
	Why: "A reply is not the chat's last message, and does not count toward its unread messages.",
}, {
	Methods: "Receipts.*", Differences: "refuses:conversation_not_found",
	Why: "A thread has its own read marker, in Threads.MarkRead, and no receipts.",
}, {
	Methods: "Messages.Send Messages.Forward", Differences: "omits:ReadMoved",
	Why: "A reply moves the thread's read marker, not the chat's.",
}, {
	Methods: "Pins.Pin", Differences: "refuses:conversation_not_found",
	Why: "A pin is shown to everyone who sees the chat, and some of them cannot read the thread.",
}, {
	Methods: "Files.Shared", Differences: "hides",
	Why: "Shared media is an index of one conversation's log.",
}, {
	Methods: "Messages.Delete", Differences: "refuses:delete_for_me_unsupported",
	Why: "A thread has no row for each reader, in which to record what they deleted.",
}, {
	Methods: "Messages.Send Messages.Edit", Differences: "accepts:right_requires_admin accepts:mention_all_wait", Given: "mention_all",
	Why: "In a thread, @all is plain text that notifies no one.",
}, {
	Methods: "Reactions.React", Differences: "omits:ReactionCountsChanged",
	Why: "A thread's subscribers get Commented instead.",
}, {
	Methods: "Messages.Send Assistants.*", Given: "assistant~",
	Differences: "omits:Answer* omits:MessageSent accepts:cannot_stop_answer refuses:tool_call_not_waiting",
	Why:         "An assistant answers only in the chat itself, where every member can see that a model was asked.",
}, {
	Methods: "Assistants.History Assistants.Text Assistants.Receipt", Differences: "refuses:*_not_found",
	Why: "A thread has no questions or answers, because an assistant answers only in the chat itself.",
}, {
	Methods: "Cases.Get", Differences: "hides", Given: "include_earlier",
	Why: "A report includes the few messages that the reporter had on screen, from the chat or from one thread.",
}}
