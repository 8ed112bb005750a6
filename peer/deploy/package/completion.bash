# Completion of hearsay and hearsay-lab for bash. The program itself lists the candidates.
_hearsay() {
	local partial=${COMP_WORDS[COMP_CWORD]} word
	[ "$partial" != = ] || partial=
	COMPREPLY=()
	while read -r word; do
		COMPREPLY+=("$word")
	done < <("$1" __complete "${COMP_WORDS[@]:1:COMP_CWORD-1}" "$partial" 2>/dev/null)
}
complete -o default -F _hearsay hearsay hearsay-lab
