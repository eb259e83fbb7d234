// Package e2ee is the Go client for end-to-end encrypted conversations and secret chats. It implements
// docs/encryption-protocol.md over the HTTP API.
//
//	device, err := e2ee.Open(ctx, e2ee.Config{URL: "http://127.0.0.1:8000", Token: token})
//	chat := device.Conversation(id)
//	_, err = chat.Send(e2ee.Draft{Content: pb.TextContent("Hello")})
//	err = device.Sync(ctx)
//	messages := chat.Messages()
//
// A [Device] starts no goroutines and is not safe for concurrent use. Sending only queues a message, and
// [Device.Sync] does the network work.
//
// # State
//
// All keys and messages are kept in memory. Each call of Open therefore creates a new device, which has no
// history and no secret chats, and unsent messages are lost when the process exits. Store the recovery key,
// because the user's next device needs it. Memory grows with the history, because messages and Megolm keys are
// never evicted. Backups and linking by QR code are not implemented.
//
// # Libraries
//
// The Olm and Megolm ratchets and the JSON signatures come from maunium.net/go/mautrix, which is used
// unmodified under the Mozilla Public License 2.0. Its source is at https://github.com/mautrix/go. Only its
// pure Go packages are imported, so neither libolm nor a build tag is needed. Envelopes and files use
// filippo.io/age.
package e2ee
