# Makes a C++ source of the description that the Thrift compiler gives of the IDL:
# cmake -DCOMPILER=… -DWORK=FOLDER -DTO=… -P embed.cmake

# The compiler keeps only the comments that stand before a field, so it reads copies that have them there.
foreach(name client common coordinator files web)
  file(READ "${CMAKE_CURRENT_LIST_DIR}/${name}.thrift" idl)
  string(REGEX REPLACE "\n       +// " " " idl "${idl}")
  string(REGEX REPLACE "\n  ([0-9]+: [^\n/]*)// ([^\n]*)" "\n  /** \\2 */ \\1" idl "${idl}")
  file(WRITE "${WORK}/${name}.thrift" "${idl}")
endforeach()
file(WRITE "${WORK}/all.thrift" "include \"client.thrift\"\ninclude \"web.thrift\"\n")
execute_process(COMMAND "${COMPILER}" --gen json:merge --gen xml:merge -out "${WORK}" "${WORK}/all.thrift"
                COMMAND_ERROR_IS_FATAL ANY)
file(READ "${WORK}/all.json" description)
string(REGEX REPLACE "\n +" "\n" description "${description}")
# The JSON takes enumerations for integers. The XML names the type of each field, or of its elements.
file(READ "${WORK}/all.xml" xml)
string(REGEX REPLACE " doc=\"[^\"]*\"" "" xml "${xml}")
string(REGEX MATCHALL "<[a-zA-Z]+ name=[^>]*>|<(elem|value)Type [^>]*>" elements "${xml}")
set(types)
foreach(element IN LISTS elements)
  if(element MATCHES "^<(struct|exception) name=\"([^\"]+)")
    set(structure "${CMAKE_MATCH_2}")
  elseif(element MATCHES "^<field name=\"([^\"]+)")
    set(field "${CMAKE_MATCH_1}")
  endif()
  if(element MATCHES "^<(field|elemType|valueType).* type-id=\"([^\"]+)")
    list(APPEND types "\"${structure}.${field}\": \"${CMAKE_MATCH_2}\"")
  endif()
endforeach()
list(JOIN types ",\n" types)
string(REGEX REPLACE "^{" "{\n\"types\": {\n${types}\n}," description "${description}")
file(WRITE "${TO}" "namespace gradmill::wire {\n"
     "extern const char* const kDescriptionText;\n"
     "const char* const kDescriptionText = R\"json(${description})json\";\n}\n")
