requirements:
  M1: An open timeline has the messages that are being streamed, with all their text so far, also if it opens late or reconnects.
  M2: A stopped stream is replaced by one message.
  M3: The client makes no request for the streams of a chat whose timeline is closed.

scenarios:
  - name: catch-up-and-stop
    checks: [M1, M2, M3]
    steps:
      - open
      - synced
      - as_key: {method: Streams.Start, request: {conversation_id: $chat}, as: s}
      - as_key: {method: Streams.Write, request: {conversation_id: $chat, stream_id: $s.stream_id, text: "Hi 👍"}}
      - expect: {events: {includes: AnswerChunk}}
      - expect_traffic: {Assistants.OpenAnswers: 0}
      - fault: {method: Assistants.Text, action: drop_reply}
      - watch
      - expect: {streams: [{id: $s.stream_id, author: $bob, text: "Hi 👍", can_stop: true}]}
      - offline
      - as_key: {method: Streams.Write, request: {conversation_id: $chat, stream_id: $s.stream_id, text: "Hi 👍 there"}}
      - repair
      - expect: {streams: [{text: "Hi 👍 there"}]}
      - as_key: {method: Streams.Write, request: {conversation_id: $chat, stream_id: $s.stream_id, text: Hello}}
      - expect: {streams: [{text: Hello}], messages: []}
      - stop_stream: {seq: $s.stream_id}
      - expect: {streams: [], messages: [Hello]}
      - synced

      # In a thread, chunks have no text.
      - post: {text: root, as: root}
      - open_thread: {seq: $root.seq, as: thread}
      - watch: {chat: $thread.chat}
      - post: {chat: $thread.chat, text: first}
      - expect: {chat: $thread.chat, messages: [first]}
      - as_key: {method: Streams.Start, request: {conversation_id: $thread.chat}, as: t}
      - expect: {chat: $thread.chat, streams: [{id: $t.stream_id}]}
      - as_key: {method: Streams.Write, request: {conversation_id: $thread.chat, stream_id: $t.stream_id, text: Soup}}
      - expect: {chat: $thread.chat, streams: [{text: Soup}]}
      - stop_stream: {chat: $thread.chat, seq: $t.stream_id}
      - expect: {chat: $thread.chat, streams: [], messages: [first, Soup]}
