package top

// Legend explains the column LINKS. The commands status, graph and top share it.
const Legend = `LINKS: >N and <N are eager links to peer N. They form the tree, and carry messages.
       )N and (N are lazy links. They carry only sequence numbers.
       > and ) mean that this peer dialled, and ?N that only one end has the link.`
