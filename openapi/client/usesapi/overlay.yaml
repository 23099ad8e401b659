# Changes of the document that apply only to the generated client.
overlay: 1.0.0
info: { title: The Go client of the six uses, version: 1.0.0 }
actions:
  - target: $.paths.*
    description: An operation's first parameter would add an argument to its calls, so all operations begin with this parameter.
    update:
      parameters:
        - { name: traceparent, in: header, description: The caller's W3C trace context., schema: { type: string } }
