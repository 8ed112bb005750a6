// Package groupsocket opens a UDP socket that receives only the datagrams of one multicast group.
// Only Linux supports it.
package groupsocket
