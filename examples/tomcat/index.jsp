<%@ page contentType="text/plain; charset=UTF-8" session="false" import="java.nio.file.*" %><%
  // POST adds a note, and every request lists them.
  Path notes = Path.of(System.getProperty("catalina.base"), "webapps", "notes.txt");
  String note = request.getParameter("note");
  if (note != null) {
    Files.writeString(notes, note + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND, StandardOpenOption.SYNC);
  }
  out.print(Files.exists(notes) ? Files.readString(notes) : "");
%>
