chats: encrypted

requirements:
  K1: >-
    Texts and files of encrypted chats are neither in the cache nor readable in the encryption store. Their timelines,
    reactions and files load offline.
  K2: A secret chat has a negative ID, and exists only on two devices. It survives restarts, and a sync that resets the cache.
  K3: A later device is locked, and its messages wait until it has the recovery key or is linked by another device.
  K4: A backup restores messages and files on a new device.
  K5: After a user's identity changes, messages to them wait until the change is accepted.
  K6: A group's new members are shown until they are acknowledged, also after a restart.
  K7: A device asks for a key that it has missed, and answers such requests.
  K8: A file is downloaded when it arrives, and then stays on the device. One that the server lost earlier fails with file_expired.
  K9: A device keeps the messages of a group that the user has left, and those that a restored server has lost.
  K10: After a kill, each accepted message arrives once and in order, and can be decrypted.
  K11: Signing out, also by the server, erases the encryption store. Another user's token leaves it intact.
  K12: A corrupt encryption store is reported and not replaced, and nothing is sent without it.
  K13: A dishonest server gets no plaintext, and no key for a reader that the user is not shown.
  K14: A message to a user without a device waits, for any length of time.

scenarios:
  - name: stored
    checks: [K1, K8]
    steps:
      - start
      - post: {text: theirs, as: theirs}
      - server: {method: Reactions.React, request: {conversation_id: $chat, seq: $theirs.seq, emoji: [👍]}}
      - send_file: {on: bob, bytes: 100000}
      - expect: {messages: [theirs, ""], chats: [{encrypted: true}]}
      - expect_traffic: {download: {at_least: 1}} # Before the app asks for it.
      - download: {bytes: 100000}
      - send: {text: mine}
      - synced
      - close
      - offline
      - open
      - watch
      - expect: {messages: [theirs, "", mine], chats: [{last_text: mine}], reactions: {theirs: [{emoji: 👍, count: 1}]}}
      - download: {bytes: 100000}
      - stored: {text: Club, want: {count: {at_least: 1}}}
      - stored: {text: plaintext, want: {count: 0}} # Each text ends with this word.
      - expect_files: {want: {count: {at_least: 2}, readable: 0}}

  - name: secret-chat
    checks: [K1, K2]
    own_server: true
    steps:
      - start
      - server: {method: Directs.Open, request: {user_id: $ann}}
      - open_direct: {user: $bob}
      - back_up
      - engine: {method: StartSecretChat, request: {user_id: $bob}, as: secret}
      - watch: {chat: $secret.conversation_id}
      - send: {chat: $secret.conversation_id, text: one}
      - expect: {on: bob, local_chats: [{last_text: one}], as: bobs}
      - watch: {on: bob, chat: $bobs.local_chat}
      - send: {on: bob, chat: $bobs.local_chat, text: two}
      - expect: {chat: $secret.conversation_id, messages: [one, two], local_chats: [{unread: 1}], outbox: []}
      - mark_read: {chat: $secret.conversation_id}
      - expect: {local_chats: [{unread: 0}]}
      - send_file: {chat: $secret.conversation_id, bytes: 1000}
      - expect: {on: bob, chat: $bobs.local_chat, messages: [one, two, ""]}
      - download: {on: bob, chat: $bobs.local_chat, bytes: 1000}
      - expect: {outbox: []}
      - close
      - offline
      - open
      - watch: {chat: $secret.conversation_id}
      - expect: {chat: $secret.conversation_id, messages: [one, two, ""], local_chats: {length: 1}}
      - stored: {text: plaintext, want: {count: 0}}
      - restore
      - repair
      - synced
      - send: {chat: $secret.conversation_id, text: three}
      - expect: {on: bob, chat: $bobs.local_chat, messages: [one, two, "", three]}
      - expect: {chat: $secret.conversation_id, messages: [one, two, "", three], local_chats: {length: 1}}

  - name: secret-chat-waits
    checks: [K2, K14]
    steps:
      - start
      - server: {method: Directs.Open, request: {user_id: $ann}}
      - open_direct: {user: $bob}
      - kill: {on: bob}
      - engine: {method: StartSecretChat, request: {user_id: $bob}, as: secret}
      - watch: {chat: $secret.conversation_id}
      - send: {chat: $secret.conversation_id, text: one}
      - settle
      - expect: {chat: $secret.conversation_id, messages: [one (pending)]}
      - open: {on: bob}
      - expect: {chat: $secret.conversation_id, messages: [one], outbox: []}
      - expect: {on: bob, local_chats: [{last_text: one}]}
      - offline
      - expect: {status: connecting}
      - send: {chat: $secret.conversation_id, text: two}
      - close
      - open
      - watch: {chat: $secret.conversation_id}
      - expect: {chat: $secret.conversation_id, messages: [one, two (pending)]}
      - repair
      - expect: {on: bob, local_chats: [{last_text: two}]}

  - name: unlock
    checks: [K3]
    steps:
      - reinstall
      - open
      - watch
      - expect: {device: locked, status: online}
      - engine: {method: RecoveryKey, error: {reason: device_locked}}
      - send: {text: waiting}
      - engine: {on: bob, method: RecoveryKey, as: bobs}
      - engine: {method: Unlock, request: {recovery_key: $bobs.recovery_key}, error: {reason: wrong_recovery_key}}
      - expect: {device: locked, messages: [waiting (pending)]}
      - engine: {method: Unlock, request: {recovery_key: $recovery_key}}
      - expect: {device: ready, messages: [waiting], outbox: []}
      - post: {text: answer}
      - expect: {messages: [waiting, answer]}
      - synced

  - name: link
    checks: [K3]
    steps:
      - open
      - open: {on: tablet}
      - expect: {on: tablet, device: locked}
      - engine: {on: tablet, method: RequestLink, as: tablet}
      - engine: {method: ApproveLink, request: {link: $tablet.link, code: wrong}, error: {reason: invalid_link}}
      - engine: {method: ApproveLink, request: {link: $tablet.link, code: $tablet.code}}
      - expect: {on: tablet, device: ready}
      # Now the other way around.
      - reinstall
      - open
      - expect: {device: locked}
      - engine: {method: RequestLink, as: phone}
      - engine: {on: tablet, method: ApproveLink, request: {link: $phone.link, code: $phone.code}}
      - expect: {device: ready}
      - engine: {method: RecoveryKey, want: {recovery_key: $recovery_key}}
      - expect_registered
      - watch
      - post: {text: hello}
      - expect: {messages: [hello]}

  - name: backup
    checks: [K4]
    steps:
      - start
      - engine: {method: Restore, error: {reason: vault_item_not_found}}
      - post: {text: theirs}
      - send: {text: mine}
      - send_file: {bytes: 100000}
      - expect: {messages: [theirs, mine, ""], outbox: []}
      - engine: {method: BackUp, want: {messages: 3, files: 1}}
      - reinstall
      - open
      - watch
      - expect: {device: locked}
      - engine: {method: Unlock, request: {recovery_key: $recovery_key}}
      - engine: {method: Restore, want: {messages: 3, files: 1, damaged_parts: 0}}
      - expect: {messages: [theirs, mine, ""]}
      - offline
      - download: {bytes: 100000}
      - repair
      - send: {text: back}
      - expect_history: {messages: [theirs, mine, "", back]}

  - name: changed-identity
    checks: [K5]
    steps:
      - start
      - send: {text: before}
      - synced
      - engine: {method: Safety, request: {user_id: $bob}, want: {changed: false}}
      - engine: {on: bob, method: ResetIdentity}
      - expect_registered: {on: bob}
      - send: {text: after}
      - expect: {messages: [before, after (pending)], encryption: {blocked: identity_changed}}
      - kill
      - open
      - watch
      - expect: {status: online, messages: [before, after (pending)], encryption: {blocked: identity_changed}}
      - engine: {method: Safety, request: {user_id: $bob}, want: {changed: true}, as: safety}
      - engine: {on: bob, method: Safety, request: {user_id: $ann}, want: {number: $safety.number}}
      - engine: {method: AcceptIdentity, request: {user_id: $bob}}
      - expect: {messages: [before, after], encryption: {blocked: ""}}
      - expect_history: {messages: [before, after]}

  - name: new-members
    checks: [K6]
    devices: [cat]
    steps:
      - start
      - send: {text: before}
      - expect: {outbox: [], encryption: {members: {length: 2}}}
      - engine: {method: AcknowledgeMembers, request: {conversation_id: $chat, user_ids: [$bob]}}
      - server: {user: $cat, method: Groups.Join, request: {conversation_id: $chat}}
      - expect_registered: {on: cat}
      - send: {text: after}
      - watch: {on: cat}
      - expect: {on: cat, messages: {includes: after}}
      - expect: {encryption: {members: {length: 3}, new_members: [$cat]}}
      - kill
      - open
      - expect: {encryption: {new_members: [$cat]}}
      - engine: {method: AcknowledgeMembers, request: {conversation_id: $chat, user_ids: [$cat]}}
      - expect: {encryption: {members: {length: 3}, new_members: []}}

  - name: lost-keys
    checks: [K7]
    steps:
      - start
      - fault: {on: bob, method: Mailbox.Send, action: swallow}
      - post: {text: theirs}
      - await_faults: {on: bob}
      - expect: {messages: [theirs]}
      - fault: {method: Mailbox.Send, action: swallow}
      - send: {text: mine}
      - await_faults
      - expect_history: {messages: [theirs, mine]}

  - name: lost-file
    checks: [K8]
    steps:
      - fault: {method: download, action: reject, code: not_found, reason: file_not_found, always: true}
      - start
      - send_file: {on: bob, bytes: 1000}
      - expect: {messages: [""]}
      - download: {error: {reason: file_expired}}
      - send_file: {bytes: 2000}
      - expect: {messages: ["", ""], outbox: []}
      - download: {bytes: 2000} # The sender keeps its copy.

  - name: leave-group
    checks: [K9]
    steps:
      - group: {name: Empty, as: empty}
      - start
      - post: {text: before}
      - expect: {messages: [before]}
      - server: {user: $ann, method: Groups.Leave, request: {conversation_id: $empty.chat}}
      - expect: {chats: [{title: Club}]} # A group without messages goes.
      - server: {user: $ann, method: Groups.Leave, request: {conversation_id: $chat}}
      - expect: {encryption: {blocked: closed}}
      - post: {text: after}
      - close
      - open
      - watch
      - expect: {status: online, messages: [before], chats: [{id: $chat, title: Club, last_text: before}]}
      - send: {text: too late}
      - expect: {outbox: [{status: failed}]}

  - name: restored-server
    checks: [K9]
    own_server: true
    steps:
      - start
      - post: {text: kept}
      - synced
      - back_up
      - post: {text: lost}
      - send: {text: also lost}
      - synced
      - restore
      - expect: {messages: [kept], local_chats: [{last_text: also lost}], as: restored}
      - post: {text: new}
      - send: {text: also new}
      - expect: {messages: [kept, new, also new]}
      - synced
      - close
      - start
      - watch: {chat: $restored.local_chat}
      - expect: {chat: $restored.local_chat, messages: [lost, also lost]}
      - send: {chat: $restored.local_chat, text: read-only}
      - expect: {outbox: [{status: failed}]}

  - name: killed-while-sending
    checks: [K10]
    steps:
      - start
      - fault: {method: Keys.Claim, action: drop_reply, offline: true}
      - send: {text: a, count: 2}
      - await_faults
      - kill
      - fault: {method: Mailbox.Send, action: drop_reply, offline: true}
      - repair
      - open
      - await_faults
      - kill
      - fault: {method: Messages.Send, action: drop_reply, offline: true}
      - repair
      - open
      - await_faults
      - send: {text: a, from: 3, count: 1}
      - kill
      - repair
      - start
      - expect: {messages: [a#1, a#2, a#3]}
      - expect_history: {messages: [a#1, a#2, a#3]}

  - name: killed-while-receiving
    checks: [K10]
    steps:
      - post: {text: a, count: 2}
      - fault: {method: Mailbox.Ack, action: drop_request, offline: true}
      - open
      - await_faults
      - kill
      - post: {text: a, from: 3, count: 2}
      - fault: {method: Encryption.Ack, action: drop_reply, offline: true} # The server erases the ciphertext.
      - repair
      - open
      - await_faults
      - kill
      - post: {text: a, from: 5, count: 1}
      - repair
      - start
      - expect: {messages: [a#1, a#2, a#3, a#4, a#5]}

  - name: sign-out
    checks: [K11]
    steps:
      - start
      - send_file: {bytes: 1000}
      - expect: {messages: [""], outbox: []}
      - close
      - open: {user: $cat}
      - expect: {device: ready, chats: []}
      - expect_files: {want: {count: {at_least: 3}}}
      - sign_out
      - close
      - start
      - expect: {device: ready, messages: [""]}
      - sign_out
      - expect_files: {want: {count: 0}}

  - name: sign-out-without-token
    checks: [K11]
    steps:
      - start
      - close
      - open: {user: $cat}
      - expect: {device: ready}
      - sign_out # The storage no longer has a current user, or their tenant.
      - close
      - offline
      - open: {token_url: $token_url, user_id: $ann}
      - expect_files: {want: {count: {at_least: 1}}}
      - sign_out
      - expect_files: {want: {count: 0}}

  - name: signed-out-by-server
    checks: [K11]
    steps:
      - start
      - expect_files: {want: {count: {at_least: 1}}}
      - server: {user: $ann, method: Devices.SignOut, request: {device_id: phone}}
      - expect: {status: signed_out}
      - expect_files: {want: {count: 0}}

  - name: corrupt-store
    checks: [K12]
    steps:
      - start
      - close
      - damage: {how: overwrite, folder: encryption}
      - reset_traffic
      - open
      - expect: {errors: {includes: {code: storage}}}
      - send: {text: one}
      - settle
      - close
      - open
      - expect: {errors: {includes: {code: storage}}, outbox: [{status: pending}]}
      - expect_traffic: {Messages.Send: 0, Keys.Publish: 0}

  - name: hidden-encryption
    checks: [K13]
    steps:
      - start
      - post: {text: before}
      - synced
      - close
      - hide_encryption
      - server: {method: Groups.Change, request: {conversation_id: $chat, name: Renamed}}
      - open
      - expect: {chats: [{title: Renamed, encrypted: true}]}
      - send: {text: after}
      - send_file: {bytes: 1000}
      - expect: {outbox: [{status: failed, error: {reason: encryption_refused}}, {status: failed}], encryption: {blocked: not_encrypted}}

  - name: hidden-member
    checks: [K13]
    devices: [cat]
    steps:
      - start
      - send: {text: before}
      - synced
      - engine: {method: AcknowledgeMembers, request: {conversation_id: $chat, user_ids: [$bob]}}
      - close
      - add_to_roster: {user: $cat}
      - open
      - send: {text: after}
      - expect: {encryption: {members: {includes: $cat}, new_members: [$cat]}}

  - name: swapped-keys
    checks: [K13]
    devices: [cat]
    steps:
      - swap_keys # The proxy fails the scenario if a request names the forged address.
      - server: {method: Directs.Open, request: {user_id: $ann}}
      - open
      - open_direct: {user: $bob, as: direct}
      - send: {chat: $direct.chat, text: hello}
      - expect: {chat: $direct.chat, outbox: [{status: pending}], encryption: {blocked: no_device}}
      - close
      - stop_lying
      - open
      - expect_history: {chat: $direct.chat, messages: [hello]}

  - name: no-device
    checks: [K14]
    steps:
      - server: {user: $cat, method: Directs.Open, request: {user_id: $ann}}
      - open
      - open_direct: {user: $cat, as: direct}
      - send: {chat: $direct.chat, text: hello}
      - expect: {chat: $direct.chat, outbox: [{status: pending}], encryption: {blocked: no_device}}
      - reset_traffic
      - expect_traffic: {Keys.Get: {at_least: 3}} # The client has tried again.
      - close
      - open: {on: cat}
      - expect: {on: cat, device: ready}
      - expect_registered: {on: cat, chat: $direct.chat}
      - open: {hours: 48}
      - watch: {on: cat, chat: $direct.chat}
      - expect: {on: cat, chat: $direct.chat, messages: [hello]}

  - name: receipt-overtakes-sync
    checks: [K1]
    steps:
      - start
      - server: {method: Directs.Open, request: {user_id: $ann}}
      - open_direct: {user: $bob, as: direct}
      - watch: {chat: $direct.chat}
      - send: {chat: $direct.chat, text: one}
      - flush
      - expect: {chat: $direct.chat, messages: [one]}
      - close
      - cut
      - server: {user: $ann, method: Dialogs.SetPinned, request: {conversation_id: $direct.chat, place: 1}}
      - fault: {method: Dialogs.Sync, action: hold_reply}
      - open
      - watch: {chat: $direct.chat}
      - await_faults
      - wait: {seconds: 1} # The engine and the SDK must both have asked.
      - server: {method: Receipts.MarkRead, request: {conversation_id: $direct.chat, seq: 2}}
      - expect: {chat: $direct.chat, status: syncing, receipts: {one: read}}
      - repair
      - expect: {status: online}
      - expect: {chat: $direct.chat, receipts: {one: read}}
