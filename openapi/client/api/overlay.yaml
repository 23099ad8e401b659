# Changes of the document that apply only to the generated client.
overlay: 1.0.0
info: { title: The Go client, version: 1.0.0 }
actions:
  - target: $.paths['/version'].get.responses['200'].content['application/json'].schema.properties.storage
    description: The body has a released type without a name, so a new field would break programs that spell it out.
    remove: true
