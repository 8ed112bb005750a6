// Package legend explains the signs in the lab's tables. The commands status, graph and top share it.
package legend

// Links explains the column LINKS.
const Links = `LINKS: >N and <N are eager links to peer N. They form the tree, and carry messages.
       )N and (N are lazy links. They carry only sequence numbers.
       > and ) mean that this peer dialled, and ?N that only one end has the link.`
