# A consumer group loses the machine of its worker, and is then cut in two. No job is skipped.
name: A worker survives
peers: 5
steps:
  - wait: meshed
  - work: {at: [1, 2, 4]}
  - caption:
      text: Peers 1, 2 and 4 have workers of one consumer group. Peer 5 sends jobs. The worker at peer 1 does them, and sends its position to all. The others stand by.
      frames: messages
  - send: {from: 5, topic: jobs, rate: 1/s}
  - sleep: 3s
  - caption:
      text: Peer 1 is killed. Jobs wait until its heartbeats have been missing for nine seconds. Then a standby goes on from the position, which every peer has.
      frames: messages
  - kill: 1
  - sleep: 12s
  - caption:
      text: The network is cut between the two workers that are left. Each soon takes the other for dead, so both work. A group is no lock.
      frames: messages
  - partition: [[2, 3], [4, 5]]
  - send: {from: 3, topic: jobs, rate: 1/s}
  - sleep: 12s
  - caption:
      text: The network is back. Each side gets the jobs of the other, and its position, which says that they are done. One worker stands by again.
      frames: messages
  - heal: all
  - wait: {meshed: true, delivered: true}
  - sleep: 5s
  - stop: send
expect:
  - skipped: 0
  - repeated: 4
  - lost: 0
