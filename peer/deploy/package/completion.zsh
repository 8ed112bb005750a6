#compdef hearsay hearsay-lab
# Completion for zsh. The program itself lists the candidates.
local -a found
found=(${(f)"$($words[1] __complete "${(@)words[2,CURRENT-1]}" "$PREFIX" 2>/dev/null)"})
if (( $#found )); then
	compadd -a found
else
	_files
fi
