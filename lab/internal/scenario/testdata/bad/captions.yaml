name: Captions that cannot be shown
peers: 3
steps:
  - caption:
  - caption: " "
  - caption: {frames: messages}
  - caption: {text: A graft, frames: [repair, GRAFT]}
  - caption: {text: One, two}
  - caption: >
      This caption goes on and on, for so long that the page would have no room left for the picture that it explains.
      This caption goes on and on, for so long that the page would have no room left for the picture that it explains.
expect:
  - meshed: {within: 5s}
