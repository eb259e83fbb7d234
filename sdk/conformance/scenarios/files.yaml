chats: both

requirements:
  F1: sendFile works offline, and keeps its place among the chat's messages. download returns the same bytes.
  F2: An interrupted upload resumes at the server's offset, also after a kill.
  F3: An upload survives lost replies and retryable errors. A permanent error fails only its own message.

scenarios:
  - name: send-and-download
    checks: [F1]
    steps:
      - start
      - offline
      - send: {text: before}
      - send_file: {bytes: 100000}
      - send: {text: after}
      - repair
      - expect: {messages: [before, "", after], outbox: []}
      - download: {bytes: 100000}

  - name: resume
    checks: [F2]
    steps:
      - start
      - fault: {method: upload, action: interrupt, bytes: 1000000}
      - fault: {method: upload, action: interrupt, bytes: 2000000, offline: true}
      - send_file: {bytes: 3000000}
      - await_faults
      - kill
      - repair
      - start
      - expect: {messages: [""], outbox: []}
      - expect_traffic: {upload_urls: 1} # Starting over would need a second upload.
      - download: {bytes: 3000000}

  - name: errors
    checks: [F3]
    steps:
      - start
      - fault: {method: upload, action: drop_reply}
      - fault: {method: upload, action: reject, code: overloaded}
      - fault: {method: Messages.Send, action: drop_reply}
      - send_file: {bytes: 1000}
      - expect: {messages: [""], outbox: []}
      - download: {bytes: 1000}
      - fault: {method: upload, action: reject, code: denied, always: true}
      - send_file: {bytes: 1000}
      - send: {text: after}
      - expect: {messages: ["", after, " (failed denied)"]}

  - name: event-before-reply
    checks: [F3]
    steps:
      - start
      - fault: {method: Messages.Send, action: hold_reply}
      - send_file: {bytes: 1000}
      - await_faults
      - expect: {messages: [""]} # It shows once, although the server has added the file's type and size.
      - repair
      - synced
