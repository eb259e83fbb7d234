requirements:
  C1: The chat list has all of the user's chats, with their titles, last messages and unread counts, and updates live.
  C2: Pinned chats come first, and then the chats with the latest messages.
  C3: Reading on any device resets a chat's unread count. A chat that is read offline is reported after reconnecting.
  C4: The total unread count omits muted chats.
  C5: openDirect returns the same chat each time. Its title is the other user's name.
  C6: A timeline lists the other users who are typing, and sendTyping notifies the server.
  C7: watchUser reports presence, also after a reconnect.
  C8: call picks the transport that a method needs, and adds a request ID.
  C9: Errors are typed, and have the server's code, reason and params.
  C10: registerPush registers the device's push token.
  C11: The app can observe events.
  C12: Message requests are marked, and count as unread. The app can accept or decline them.
  C13: Encrypted chats are marked. Without encryption, sending there fails with encryption_required, and no plaintext leaves the device.

scenarios:
  - name: list
    checks: [C1, C11]
    steps:
      - post: {text: one}
      - open
      - expect: {status: online, user_id: $ann, unread_count: 1, chats: [{id: $chat, title: Club, unread: 1, last_text: one}]}
      - post: {text: two}
      - expect: {unread_count: 2, chats: [{unread: 2, last_text: two}], events: {includes: MessageSent}}
      - server: {method: Groups.Change, request: {conversation_id: $chat, name: Renamed}}
      - expect: {chats: [{title: Renamed}]}
      - group: {name: New, as: new}
      - post: {chat: $new.chat, text: three}
      - synced
      - expect: {unread_count: 3, errors: []}

  - name: several-pages
    checks: [C1]
    steps:
      - group: {name: Another, count: 24} # The server's page size is 20.
      - open
      - synced
      - expect: {chats: {length: 25}}

  - name: order
    checks: [C2]
    steps:
      - group: {name: Work, as: work}
      - start
      - post: {text: one}
      - expect: {chats: [{title: Club}, {title: Work}]}
      - wait: {seconds: 0.002} # Timestamps are in milliseconds.
      - post: {chat: $work.chat, text: two}
      - expect: {chats: [{title: Work}, {title: Club}]}
      - server: {user: $ann, method: Dialogs.SetPinned, request: {conversation_id: $chat, place: 1}}
      - expect: {chats: [{title: Club}, {title: Work}]}

  - name: unread
    checks: [C3, C4]
    steps:
      - start
      - post: {text: a, count: 3}
      - expect: {unread_count: 3, messages: {length: 3}}
      - mark_read
      - expect: {unread_count: 0}
      - synced
      - post: {text: read elsewhere, as: read}
      - post: {text: unread}
      - expect: {unread_count: 2}
      - server: {user: $ann, method: Receipts.MarkRead, request: {conversation_id: $chat, seq: $read.seq}}
      - expect: {unread_count: 1}
      - server: {user: $ann, method: Dialogs.SetMuted, request: {conversation_id: $chat, until: 4102444800000}}
      - expect: {unread_count: 0, chats: [{unread: 1}]}
      - synced

  - name: read-offline
    checks: [C3]
    steps:
      - post: {text: seen}
      - start
      - offline
      - mark_read
      - expect: {unread_count: 0}
      - post: {text: unseen}
      - repair
      - expect_server: {user: $ann, method: Dialogs.List, want: {dialogs: [{state: {unread: 1}}]}}
      - synced

  - name: direct
    checks: [C5]
    steps:
      - server: {method: Profiles.Change, request: {first_name: Robert}}
      - start
      - open_direct: {user: $bob, as: direct}
      - open_direct: {user: $bob, want: {chat: $direct.chat}}
      - watch: {chat: $direct.chat}
      - send: {chat: $direct.chat, text: hello}
      - expect: {chat: $direct.chat, messages: [hello], chats: {includes: {title: Robert, last_text: hello}}}
      - offline
      - expect: {status: connecting}
      - open_direct: {user: $bob, want: {chat: $direct.chat}}
      - repair
      - synced

  - name: typing
    checks: [C6]
    steps:
      - start
      - typing
      - expect_traffic: {Typing.Type: 1}
      - server: {method: Typing.Type, request: {conversation_id: $chat}}
      - expect: {typing: [$bob]}
      - post: {text: done}
      - expect: {typing: [], messages: [done]}

  - name: presence
    checks: [C7]
    steps:
      - server: {method: Privacy.Set, request: {act: SEE_PRESENCE, audience: EVERYBODY}}
      - server: {user: $ann, method: Privacy.Set, request: {act: SEE_PRESENCE, audience: EVERYBODY}}
      - start
      - watch_user: {user: $bob}
      - expect_traffic: {subscribe: {at_least: 1}}
      - expect: {online: []}
      - cut
      - connect: {user: $bob}
      - expect: {online: [$bob]}
      - server: {method: Privacy.Set, request: {act: SEE_PRESENCE, audience: NOBODY}}
      - expect: {online: []}

  - name: calls
    checks: [C8, C9]
    steps:
      - start
      - create_group: {name: Mine, as: mine}
      - expect: {chats: {includes: {id: $mine.chat, title: Mine}}}
      - sign_in_methods: {want: {password_sign_up: true}}
      - create_group: {name: "", error: {code: invalid, reason: chat_name_required, retryable: false}}
      - fault: {method: Groups.Create, action: reject, code: denied}
      - create_group: {name: Second, error: {code: denied, params: {limit: "5"}}}
      - fault: {method: SignIn.Methods, action: reject, code: denied}
      - sign_in_methods: {error: {code: denied, reason: future_reason, params: {limit: "5"}}}
      - offline
      - sign_in_methods: {error: {code: offline, retryable: true}}

  - name: push
    checks: [C10]
    steps:
      - server: {user: $ann, method: Consents.Give, request: {purpose: push, version: 1}}
      - start
      - register_push: {token: $ann}
      - expect_server: {user: $ann, device: phone, method: Push.Get, want: {registered: FCM}}

  - name: message-requests
    checks: [C12]
    steps:
      - start
      - server: {user: $cat, method: Directs.Open, request: {user_id: $ann}, as: spam}
      - post: {user: $cat, chat: $spam.conversation_id, text: unwanted}
      - expect: {requests: [$spam.conversation_id], unread_count: 1}
      - decline: {chat: $spam.conversation_id}
      - expect: {requests: [], chats: [{title: Club}]}
      - server: {method: Directs.Open, request: {user_id: $ann}, as: direct}
      - post: {chat: $direct.conversation_id, text: hello}
      - expect: {requests: [$direct.conversation_id], unread_count: 1}
      - accept: {chat: $direct.conversation_id}
      - expect: {requests: [], unread_count: 1, chats: {includes: {last_text: hello}}}
      - synced

  - name: encrypted
    checks: [C13]
    steps:
      - server: {user: $ann, method: Groups.Create, request: {name: Secret, encrypted: true}, as: secret}
      - start
      - expect: {chats: {includes: {title: Secret, encrypted: true}}}
      - expect: {chats: {includes: {title: Club, encrypted: false}}}
      - send: {chat: $secret.conversation_id, text: private, error: {code: invalid, reason: encryption_required}}
      - send_file: {chat: $secret.conversation_id, bytes: 1000, error: {code: invalid, reason: encryption_required}}
      - flush
      - expect_traffic: {Messages.Send: 0, upload: 0}
